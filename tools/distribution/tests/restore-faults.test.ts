import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  dockerTool,
  MARIADB,
  POSTGRES,
  request,
  Stage,
  threeFreePorts,
  until,
  withPackages,
} from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { redisCommandsOfGuide } from './backup-app.ts';
import { randomLetters, removeNamed, withName } from './named.ts';
import { Terminal } from './terminal.ts';

const TOOLS = `${withPackages(['redis-server', 'sqlite3', 'busybox'], 'rollcall/debian:trixie')}
WORKDIR /data
VOLUME /data
EXPOSE 6379`;

/** Files in `control` make the migration wait or fail, and the app reject the saved data. */
const composeFile = (images: string[], [http, stats]: string[], redisCommands: string) => `name: ${name}
x-rollcall:
  http: ${http}
  stats: ${stats}
  backup:
    repository: ${terminal.directory}/repository
    password: backup-secret
    schedule: 0 3 29 2 *
    services:
      db: postgres
      sql: mariadb
      web: sqlite
      cache: ${redisCommands}
services:
  db:
    image: ${images[0]}
    environment: { POSTGRES_PASSWORD: db-secret }
    volumes: ["outer:/var/lib/postgresql", "./init:/docker-entrypoint-initdb.d"]
  migrate:
    image: ${images[0]}
    environment: { PGPASSWORD: db-secret }
    command: psql -h db -U postgres -c "ALTER TABLE notes ADD IF NOT EXISTS added int"
    depends_on: [db]
  sql:
    image: ${images[1]}
    environment: { MARIADB_RANDOM_ROOT_PASSWORD: "yes", MARIADB_DATABASE: shop, MARIADB_USER: shop, MARIADB_PASSWORD: sql-secret }
    volumes: ["./sql:/var/lib/mysql"]
  cache:
    image: ${images[2]}
    command: redis-server /data/redis.conf
    user: "1234"
    volumes: ["./cache:/data", "./redis.conf:/data/redis.conf"]
  web:
    image: ${images[2]}
    command: [sh, -c, "! cmp -s /control/reject /data/note && exec busybox httpd -f -p 8000 -h /data"]
    scale: 1
    volumes: ["files:/data", "./my uploads:/data/a/uploads", "./single:/single", "small:/small", "control:/control:ro"]
    depends_on: { migrate: { condition: service_completed_successfully } }
    x-rollcall:
      route: /
      port: 8000
      before-deploy: [sh, -c, "echo migrating; while [ -e /control/hold ]; do sleep 0.1; done; [ ! -e /control/fail ]"]
  follower:
    image: ${images[2]}
    command: sleep 86400
    post_start: [{ command: [sh, -c, "! rm late"] }]
    init: true
    volumes: ["control:/data"]
    depends_on: [web]
  control:
    image: ${images[2]}
    command: sleep 86400
    init: true
    volumes: ["control:/data"]
volumes:
  outer: {}
  files: {}
  control: {}
  small: { driver_opts: { type: tmpfs, device: tmpfs, o: size=4m } }
`;

const name = `restore${randomLetters()}`;
const DONE = /exit 0\n$/;
let stage: Stage;
let terminal: Terminal;
let tools: string;
let url: string;

const rollcall = (line: string) => terminal.run(`rollcall ${line} 2>&1; echo "exit $?"`);
const restore = (line = '') => rollcall(`restore --yes --ready-limit 200 ${line}`);
const inside = (service: string, line: string) =>
  terminal.run(`docker exec ${name}-${service === 'web' ? 's' : service}1 ${line}`);
const CLIENTS = {
  db: 'psql -U postgres -Atc',
  sql: 'mariadb -ushop -psql-secret shop -Ne',
  web: 'sqlite3 /data/app.db',
};
const query = (text: string) =>
  Object.entries(CLIENTS).map(([service, client]) => inside(service, `${client} "${text}"`));
const FILES = '/data/note /data/a/uploads/note /single /small/note';

async function write(text: string): Promise<void> {
  await Promise.all([
    ...query(
      `CREATE TABLE IF NOT EXISTS notes (note text); DELETE FROM notes; INSERT INTO notes VALUES ('${text}')`,
    ),
    inside('cache', `redis-cli set note ${text}`),
    inside('web', `sh -c 'echo ${text} | tee ${FILES}'`),
  ]);
}

/** The note in each database and mount: `db`, `sql`, `cache`, and five in `web`. */
async function notes(): Promise<string[]> {
  const [db, sql, web] = query('SELECT note FROM notes');
  const texts = await Promise.all([
    db,
    sql,
    inside('cache', 'redis-cli get note'),
    web,
    inside('web', `cat ${FILES}`),
  ]);
  return texts.join('').trim().split('\n');
}

const everywhere = (text: string, count = 8) => Array.from({ length: count }, () => text);

/** Starts a restore, and sends it a signal when it has printed a text. @returns its output */
async function interrupt(line: string, text: string, signal: NodeJS.Signals): Promise<string> {
  await terminal.run(': > output');
  const running = terminal
    .run(`echo $$ > pid; exec rollcall restore ${line} --yes --ready-limit 200 > output 2>&1`)
    .catch(() => '');
  await until(text, () => terminal.run('cat output'), {
    accept: (output) => output.includes(text),
    limitMs: 300_000,
  });
  process.kill(Number(await terminal.run('cat pid')), signal);
  await running;
  return await terminal.run('cat output');
}

beforeAll(async () => {
  stage = await Stage.open('restore');
  const images = await Promise.all(
    [POSTGRES, MARIADB, TOOLS].map((each, index) => stage.image(`${name}${index}`, each)),
  );
  const ports = await threeFreePorts();
  [tools = '', url] = [images[2], `http://127.0.0.1:${ports[0]}/note`];
  terminal = await Terminal.withCli(await stage.directory(), {
    DOCKER_CONFIG: dirname(dirname(await dockerTool('docker-compose'))),
  });
  const redisCommands = JSON.stringify(await redisCommandsOfGuide());
  await writeFile(join(terminal.directory, 'compose.yaml'), composeFile(images, [...ports], redisCommands));
  await terminal.run(`mkdir init sql cache 'my uploads' && touch single && printf 'appendonly yes\\nprotected-mode no\\n' > redis.conf &&
    echo 'CREATE TABLE notes (note text)' > init/schema.sql && docker run --rm -v "$PWD:/data" ${tools} chown 1234 cache`);
  expect(await rollcall('deploy --watch 0 --ready-limit 200 --skip-backup')).toMatch(DONE);
  // A tmpfs volume only keeps its files while it is mounted.
  await terminal.run(`docker run -d --name ${name}-holder -v ${name}_small:/data:ro ${tools} sleep 86400`);
  await inside(
    'web',
    `sh -c 'chown 12:34 . a/uploads; chmod 2750 . a/uploads; sqlite3 app.db "PRAGMA journal_mode=WAL"'`,
  );
  await inside('db', `${CLIENTS.db} 'ALTER TABLE notes DROP added'`);
  await write('saved');
  expect(await rollcall('backup')).toMatch(DONE);
  await write('later');
}, 1_500_000);

afterEach(async () => {
  await inside('control', 'rm -f hold fail reject');
  expect(
    (await withName(stage.docker, name)).filter((each) =>
      /scratch|swap|-run-|\.restore\.|before-deploy/.test(each),
    ),
  ).toEqual([]);
  expect(
    await terminal.run(
      `docker inspect -f '{{.HostConfig.RestartPolicy.Name}} {{.State.Status}}' ${name}-db1 ${name}-s1 ${name}-backup-web1`,
    ),
  ).toBe('unless-stopped running\n'.repeat(3));
  await write('later');
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

test('restores every kind of data and mount, migrates the old schema, and loses no request', async () => {
  await inside('web', `sh -c 'chown 0:0 . a/uploads; chmod 777 . a/uploads; touch stale'`);
  let isOver = false;
  const restoring = restore().finally(() => {
    isOver = true;
  });
  const statuses = new Set<string>();
  const visit = async () => {
    // On a slow machine, the client gives up before the balancer does.
    const status = await terminal
      .run(`curl -so /dev/null -w '%{http_code}' --max-time 30 ${url} || [ $? = 28 ]`)
      .catch(() => 'failed');
    if (status !== '000') statuses.add(status);
    return isOver;
  };
  await until('the restore', visit, { limitMs: 900_000 });
  const output = await restoring;
  expect(output).toMatch(/migrating.*exit 0\n$/s);
  expect(output).not.toMatch(/control1|secret/);
  expect([...statuses]).toEqual(['200']);
  expect(await notes()).toEqual(everywhere('saved'));
  expect(await inside('db', `${CLIENTS.db} 'SELECT count(added) FROM notes'`)).toBe('0\n');
  expect(await inside('web', `sh -c 'stat -c "%u:%g %a" . a/uploads; ls'`)).toBe(
    '12:34 2750\n12:34 2750\na\napp.db\nnote\n',
  );
  expect(await terminal.run('ls init; head -1 redis.conf')).toBe('schema.sql\nappendonly yes\n');

  expect(await restore('--undo --skip-migrations')).toMatch(/^(?!.*migrating).*exit 0\n$/s);
  expect(await notes()).toEqual(everywhere('later'));
});

test('if one service does not start on the restored data, all get their old data back', async () => {
  await inside('control', `sh -c 'echo saved > reject'`);
  expect(await restore('db web')).toMatch(/s1.*the old data is in place.*exit 1\n$/s);
  expect(await notes()).toEqual(everywhere('later'));
});

test('the restored data stays if a service fails after clients have reached it', async () => {
  await inside('control', 'touch late');
  expect(await restore('web')).toMatch(/restore --undo.*web already serves clients.*exit 1\n$/s);
  expect(await notes()).toEqual([...everywhere('later', 3), ...everywhere('saved', 5)]);
});

test('a failed migration brings the old data back', async () => {
  await inside('control', 'touch fail');
  expect(await restore('web')).toMatch(/before-deploy of web exited.*the old data is in place.*exit 1\n$/s);
  expect(await notes()).toEqual(everywhere('later'));
});

test('Ctrl-C after the swap brings the old data back', async () => {
  await inside('control', 'touch hold');
  expect(await interrupt('web', 'migrating', 'SIGINT')).toContain('interrupted; the old data is in place');
  expect(await notes()).toEqual(everywhere('later'));
});

test('after a kill that follows the swap, ps reports it, and a deploy completes the restore', async () => {
  // Without its state, the backup node counts as another server until it adopts a snapshot.
  await inside('backup-web', 'rm /rollcall/state/lineage.json');
  await inside('control', 'touch hold');
  await interrupt('web', 'migrating', 'SIGKILL');
  expect(await rollcall('ps')).toMatch(/^(?!.*docker start).*restore\s+--resume/s);
  expect(await rollcall('run web -- true')).toContain('restore has not finished');
  await inside('control', 'rm hold');
  expect(await rollcall('deploy --ready-limit 200')).toMatch(/restore was completed.*exit 0\n$/s);
  expect(await notes()).toEqual([...everywhere('later', 3), ...everywhere('saved', 5)]);
  expect(await rollcall('backup web')).toMatch(DONE);
});

test('a service whose files are lost is not restarted, not even by a canceled restore', async () => {
  await terminal.run(
    `docker stop ${name}-sql1 && docker run --rm -v "$PWD:/data" ${tools} find sql -mindepth 1 -delete`,
  );
  expect(await rollcall('restart sql')).toMatch(/DATA_MISSING.*restore\s+sql.*exit 1\n$/s);
  expect(await rollcall('run sql -- true')).toContain('[DATA_MISSING]');
  await inside('control', 'touch fail');
  expect(await restore('sql web')).toMatch(/the old data is in place.*exit 1\n$/s);
  expect(await terminal.run(`docker inspect -f '{{.State.Status}}' ${name}-sql1`)).toBe('exited\n');
  expect(await restore('sql')).toMatch(DONE);
  expect(await notes()).toEqual(['later', 'saved', ...everywhere('later', 6)]);
});

test('the scratch database has no network, and is removed after a kill', async () => {
  await interrupt('db', 'db-scratch', 'SIGKILL');
  expect(await terminal.run(`docker inspect -f '{{.HostConfig.NetworkMode}}' ${name}-db-scratch`)).toBe(
    'none\n',
  );
  expect(await restore('--resume')).toMatch(/restore was canceled.*exit 0\n$/s);
  expect(await notes()).toEqual(everywhere('later'));
});

test('restores a database that no longer starts', async () => {
  await inside('db', `sh -c 'echo broken > $PGDATA/PG_VERSION'`);
  await terminal.run(`docker restart ${name}-db1`);
  expect(await restore('db')).toMatch(DONE);
  expect(await notes()).toEqual(['saved', ...everywhere('later', 7)]);
});

test('a dump that does not load fails the check and the restore', async () => {
  // The row was valid when it was inserted.
  const rule = (result: boolean) => `CREATE OR REPLACE FUNCTION valid() RETURNS bool RETURN ${result}`;
  await inside('db', `${CLIENTS.db} '${rule(true)}; ALTER TABLE notes ADD CHECK (valid()); ${rule(false)}'`);
  expect(await rollcall('backup db')).toMatch(DONE);
  await inside('db', `${CLIENTS.db} '${rule(true)}'`);
  for (const line of ['db --check', 'web db'])
    expect(await restore(line)).toMatch(/violates check constraint.*nothing was changed.*exit 1\n$/s);
  expect(await notes()).toEqual(everywhere('later'));
});

test('a disk that fills up during the swap keeps the old data, and an older snapshot still fits', async () => {
  const [{ id }] = JSON.parse(await terminal.run('rollcall backups web --json'));
  await inside('web', `sh -c 'head -c 3M /dev/urandom > /small/large'`);
  expect(await rollcall('backup web')).toMatch(DONE);
  // A deleted file keeps its space while it is open.
  await terminal.run(`docker exec ${name}-holder sh -c 'exec 3< large; sleep 86400 > /dev/null 2>&1 &'`);
  await inside('web', 'rm /small/large');
  expect(await restore('web')).toMatch(/No space left.*the old data is in place.*exit 1\n$/s);
  expect(await notes()).toEqual(everywhere('later'));
  expect(await restore(`--snapshot ${id.slice(0, 8)}`)).toMatch(DONE);
  expect((await request(url)).status).toBe(200);
  expect(await notes()).toEqual([...everywhere('later', 3), ...everywhere('saved', 5)]);
});

test('--undo --from returns to the data from before an earlier restore', async () => {
  await write('original');
  const [kept] = /\S+-before-restore-\w+/.exec(await restore('cache')) ?? [];
  expect(await restore('cache')).toMatch(DONE);
  expect(await restore(`--undo --from ${kept}`)).toMatch(DONE);
  expect(await notes()).toEqual(everywhere('original'));
});

test('rejects an unknown snapshot, and a writer that it cannot stop', async () => {
  expect(await restore('--snapshot 0123456789')).toContain('has no snapshot 0123456789');
  await terminal.run(`docker run -d --name ${name}-other -v ${name}_files:/data ${tools} sleep 86400`);
  expect(await restore('web --dry-run')).toContain(`${name}-other also writes to`);
});
