/** An app moves to a server that has another app, with the mistakes and accidents of a bad day. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  POSTGRES,
  RemoteServer,
  ResticServer,
  request,
  SERVER_IMAGES,
  Stage,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { type Operator, operatorOf } from './operator.ts';

const DEPLOY = 'rollcall deploy --watch 0 --ready-limit 600';
const RESTORE = 'rollcall restore --ready-limit 600';
const SQL = 'rollcall exec db -- psql -U postgres -Atc';

const WEB = `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/
RUN ["/bin/busybox", "sh", "-c", "/bin/busybox --install -s /bin && mkdir /data && echo neighbor > /data/photo"]
USER 1000
CMD ["httpd", "-f", "-p", "8000", "-h", "/data"]`;

// The tests build on each other: each starts from the state that the previous one left.
const name = `shop${randomLetters()}`;
let stage: Stage;
let repository: ResticServer;
let server: RemoteServer;
let old: Operator;
let next: Operator;

beforeAll(async () => {
  stage = await Stage.open('recovery-faults');
  const network = await stage.network();
  const [postgres, web, directory] = await Promise.all([
    stage.image('postgres', POSTGRES),
    stage.image('recovery-web', WEB),
    stage.directory(),
  ]);
  repository = await ResticServer.start(stage, { network, megabytes: 16 });
  const startServer = async () => {
    const started = await RemoteServer.start(stage, { network, ports: [80], images: SERVER_IMAGES });
    await started.load(await stage.docker.getImage(postgres).get());
    return started;
  };
  [old, server] = await Promise.all([
    startServer().then((each) => operatorOf(each, directory)),
    startServer(),
  ]);
  next = await operatorOf(server, directory);
  await writeFile(
    join(directory, 'compose.yaml'),
    `name: \${NAME:-${name}}
x-rollcall:
  host: ${server.host}
  protect: true
  directory: /srv/shop
  mounts: { ./uploads: data }
  backup:
    repository: \${REPOSITORY-${repository.url()}}
    password: \${PASSWORD:-${repository.password}}
    schedule: 0 3 29 2 *
    services: { db: postgres, web: volumes }
services:
  web:
    image: ${web}
    volumes: [./uploads:/data]
    x-rollcall: { route: shop.test, port: 8000 }
  db:
    image: ${postgres}
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ["\${VOLUME:-db}:/var/lib/postgresql/data"]
volumes: { db: {}, renamed: {} }
`,
  );
  await writeFile(
    join(directory, 'neighbor.yaml'),
    `name: ${name}-neighbor
x-rollcall: { host: "${server.host}" }
services:
  web: { image: "${web}", x-rollcall: { route: neighbor.test, port: 8000 } }
`,
  );
  await Promise.all([old.succeed(`${DEPLOY} --skip-backup`), next.succeed(`${DEPLOY} -f neighbor.yaml`)]);
  await old.succeed(`${SQL} 'CREATE TABLE orders AS SELECT 1 AS id'`);
  await old.succeed("rollcall exec web -- sh -c 'echo shop > /data/photo' && rollcall backup db");
}, 1_800_000);

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

const photoOf = async (host: string) =>
  (await request(`http://127.0.0.1:${server.port(80)}/photo`, { headers: { host } })).text();
const orders = () => next.succeed(`${SQL} 'SELECT count(*) FROM orders'`);

describe('on the new server', { timeout: 1_200_000 }, () => {
  test('no mistake starts the app or creates a repository', async () => {
    const contents = () => server.shell('docker ps --quiet; docker volume ls --quiet; ls /srv');
    const before = await contents();
    expect(await next.fail(`${DEPLOY} --yes`)).toContain('[DATA_MISSING]');
    expect(await next.fail(RESTORE)).toContain('--start-empty web');
    expect(await next.fail(`REPOSITORY=${repository.url('typo')} ${RESTORE}`)).toContain(
      'there is no repository',
    );
    expect(await next.fail(`REPOSITORY=/srv/typo ${RESTORE}`)).toContain('there is no repository');
    expect(await next.fail(`REPOSITORY= ${RESTORE}`)).toContain('[BACKUP_ABSENT]');
    expect(await next.fail(`NAME=typo ${RESTORE}`)).toContain('no backups of an app named "typo"');
    expect(await next.fail(`PASSWORD=typo ${RESTORE}`)).toContain('the password does not open');
    expect(await next.succeed(`${RESTORE} --start-empty web --dry-run`)).toMatch(/restore +db +snapshot/);
    await repository.stop();
    expect(await next.fail(DEPLOY).finally(() => repository.start())).toContain('unreachable');
    expect(await contents()).toBe(before);
    expect((await repository.container.exec(['ls', '/srv'])).stdout).toBe('app\n');
  });

  test('a recovery that is killed during its swap blocks a deploy, and can be repeated', async () => {
    await old.succeed('rollcall backup web');
    const killed = next.exitingWith(137)(`${RESTORE} & echo $! > pid; wait $!`);
    const hasFiles = () => server.shell(`ls /var/lib/docker/volumes/${name}_db/_data`);
    await Promise.race([
      killed,
      until('the first restored file', hasFiles, { accept: Boolean, limitMs: 900_000 }),
    ]);
    await next.succeed('kill -KILL $(cat pid)');
    await killed;
    expect(await next.fail(`${DEPLOY} --yes`)).toContain('[DATA_MISSING]');

    await server.shell('touch /srv/shop/uploads/leftover');
    await next.succeed(RESTORE);
    expect(await orders()).toBe('1\n');
    expect([await photoOf('shop.test'), await photoOf('neighbor.test')]).toEqual(['shop\n', 'neighbor\n']);
    expect(await server.shell('stat --format %u /srv/shop/uploads /srv/shop/uploads/*')).toBe('1000\n1000');
  });

  test("the old server's backups are rejected", async () => {
    const before = await repository.snapshots();
    expect(await old.fail('rollcall backup')).toContain('from another server');
    expect(await repository.snapshots()).toEqual(before);
    await old.succeed('rollcall down --yes');
  });

  test('a renamed volume is filled, even from a full repository, and a rollback returns to the old one', async () => {
    await next.succeed(`${SQL} 'INSERT INTO orders VALUES (2)'`);
    expect(await next.fail(`VOLUME=renamed ${DEPLOY} --yes`)).toContain('[DATA_MISSING]');
    await repository.fill();
    const output = await next.succeed(`VOLUME=renamed ${RESTORE} db --yes`);
    await repository.free();
    expect(output).toContain('the backup of db failed');
    expect(output).toContain(`stays behind in the volume ${name}_db`);
    expect(await orders()).toBe('1\n');
    await next.succeed('rollcall rollback --yes --ready-limit 600');
    expect(await orders()).toBe('2\n');
  });

  test('a rollback does not return to a deleted volume', async () => {
    await server.shell(`docker volume rm ${name}_renamed`);
    const releases: { number: number }[] = JSON.parse(await next.succeed('rollcall releases --json'));
    const renamed = Math.max(...releases.map(({ number }) => number));
    expect(await next.fail(`rollcall rollback ${renamed} --yes`)).toContain('[DATA_MISSING]');
    expect(await orders()).toBe('2\n');
  });

  test('data that survives `down` stays, and a service can start over', async () => {
    await next.succeed('rollcall down --yes');
    expect(await next.exitingWith(2)(`${RESTORE} --yes`)).toContain('no missing data');
    expect(await next.fail(`${RESTORE} db`)).toContain('[NOT_CONFIRMED]');
    await server.shell('rm /srv/shop/uploads/photo');
    expect(await next.fail(DEPLOY)).toContain('add --start-empty web.');
    const before = await repository.snapshots();
    await next.succeed(`${DEPLOY} --start-empty web && rollcall backup web`);
    expect(await orders()).toBe('2\n');
    expect(await repository.snapshots()).toEqual(expect.arrayContaining(before));
  });

  test('after a deploy with a mistyped repository, the advice leads to the data', async () => {
    await next.succeed('rollcall backup db && rollcall down --yes');
    await server.shell(`docker volume rm ${name}_db`);
    expect(await next.succeed(`REPOSITORY=/srv/typo ${DEPLOY} --yes`)).toContain(
      'the repository is new and empty',
    );
    expect(await next.exitingWith(2)(`${RESTORE} --yes`)).toMatch(/rollcall down.*restore (db web|web db)/s);
    await next.succeed(`rollcall down --yes && ${RESTORE} db web --yes && rollcall backup`);
    expect(await orders()).toBe('2\n');
  });
});
