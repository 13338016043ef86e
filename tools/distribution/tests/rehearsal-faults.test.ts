/** What a rehearsal can reach, blocks and leaves behind, on a server over SSH. */

import { RemoteServer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SHOP, shopService } from './rehearsal-app.ts';
import { openSmallApp, type SmallApp } from './small-app.ts';

const PATIENCE = '--watch 0 --ready-limit 300';
const SLOW = 'RunPython(lambda *_: (print("sleeping"), __import__("time").sleep(900)))';
const MAIL_SERVER = `-e "net.createServer((client) => { console.log('mail'); client.on('error', () => {}).end('220 hello\\r\\n'); }).listen(2525)"`;

let app: SmallApp;
let server: RemoteServer;
let image: string;
let outside: string;

const write = (migrations: string[], variables = {}, others = {}) =>
  app.write(
    {
      services: { web: shopService(image, 'sqlite3', migrations, variables), ...others },
      volumes: { data: {} },
    },
    {
      host: server.host,
      http: 80,
      backup: {
        repository: '/srv/backups',
        password: 'secret',
        schedule: '0 3 29 2 *',
        services: { web: 'sqlite' },
      },
    },
  );
const databases = async () =>
  Number(await server.shell('find /var/lib/docker/volumes -name shop.sqlite3 | wc -l'));
const containers = () => server.shell('docker ps --quiet --filter label=rollcall.rehearsal');

async function beginSlowRehearsal(): Promise<void> {
  await write([SLOW]);
  await app.terminal.run(`rollcall deploy --rehearse ${PATIENCE} > log 2>&1 < /dev/null & echo $! > pid`);
  await until('the migration', () => app.terminal.run('cat log'), {
    accept: (log) => log.includes('sleeping'),
    limitMs: 300_000,
  });
  expect(await databases()).toBe(2);
}

const untilGone = () =>
  until('the copy to go', async () => (await containers()) === '' && (await databases()) === 1, {
    limitMs: 180_000,
  });

beforeAll(async () => {
  app = await openSmallApp('rehearse');
  const { stage } = app;
  const network = await stage.network();
  [image, server] = await Promise.all([
    stage.image('shop', SHOP),
    RemoteServer.start(stage, { network, dataDirectory: await stage.directory() }),
  ]);
  outside = (
    await app.terminal.run(
      `docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' $(docker run -d --name ${app.name}-mail --network ${network} --entrypoint node rollcall/backup ${MAIL_SERVER})`,
    )
  ).trim();
  await app.terminal.run(`eval export PATH=${server.bin}:$PATH`);
  for (const RELEASE of [1, 2]) {
    await write([], { RELEASE });
    expect(await app.rollcall(`deploy ${PATIENCE}`)).toMatch(/exit 0\n$/);
  }
});

afterAll(() => app?.close());

test('no mail reaches production, the host or another machine, unlike that of a real container', async () => {
  for (const [name, network] of [
    ['mail', app.name],
    ['host-mail', 'host'],
  ])
    await server.shell(
      `docker run -d --name ${name} --network ${network} --entrypoint node rollcall/backup ${MAIL_SERVER}`,
    );
  const addresses = await server.shell(
    "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{.Gateway}}{{end}}' mail",
  );
  const MAIL_HOSTS = `mail ${addresses} ${outside} gateway`;
  await write([], { MAIL_HOSTS });
  const output = await app.rollcall(`deploy --rehearse ${PATIENCE}`);
  expect(output.match(/mail failed/g), output).toHaveLength(5);
  expect(
    (await server.shell('docker logs mail; docker logs host-mail')) +
      (await app.terminal.run(`docker logs ${app.name}-mail`)),
  ).toBe('');
  expect(
    (await app.rollcall(`run web -e MAIL_HOSTS='${MAIL_HOSTS}' -- python3 shop.py < /dev/null`)).match(
      /mail reached/g,
    ),
  ).toHaveLength(5);
});

test('a server reaches another at port 80, as in production', async () => {
  const command = ['sh', '-c', 'wget -O index.html http://web/customers && exec httpd -f -p 8000'];
  await write(
    [],
    {},
    { front: { image: app.image, command, depends_on: ['web'], 'x-rollcall': { route: 'front.test' } } },
  );
  expect(await app.rollcall(`deploy --rehearse ${PATIENCE}`)).toMatch(
    /new release +works; 3 pages.*exit 0\n$/s,
  );
});

test('a rollback does not wait for a rehearsal, whose copy goes when its command is killed', async () => {
  await beginSlowRehearsal();
  expect(await app.rollcall(`rollback ${PATIENCE}`)).toMatch(/exit 0\n$/);
  expect(await databases()).toBe(2);
  await app.terminal.run('kill -KILL $(cat pid)');
  await untilGone();
});

test('a reboot leaves no data either', async () => {
  await beginSlowRehearsal();
  await server.reboot();
  await untilGone();
});

test('an interrupted command removes its network, and those of the earlier ones', async () => {
  await beginSlowRehearsal();
  await app.terminal.run('kill $(cat pid)');
  await untilGone();
  await until(
    'the networks to go',
    async () => !(await server.shell('docker network ls')).includes('rehearsal'),
  );
  expect(
    await server.shell('docker ps -aq -f label=rollcall.rehearsal; docker volume ls -q -f dangling=true'),
  ).not.toMatch(/^[\da-f]+$/m);
});

test.each([
  ['disk space', '1e18 0'],
  ['memory', '0 1e18'],
])('the guard rejects a copy that needs too much %s', async (what, needs) => {
  const guard = `docker run --rm -u 0 -v /.rollcall-rehearsal/0 --entrypoint rollcall-backup rollcall/backup guard ${needs}`;
  expect(await server.shell(`! ${guard} 2>&1`)).toContain(`too little free ${what}`);
});
