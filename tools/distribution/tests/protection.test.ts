/** A team's slips and crashes, on a server with PostgreSQL. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import {
  dockerCommand,
  dockerTool,
  outerEnvironment,
  POSTGRES,
  RemoteServer,
  Stage,
  until,
} from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { Terminal } from './terminal.ts';

const DEPLOY = 'rollcall deploy --watch 0 --ready-limit 600';
const ROLLBACK = DEPLOY.replace('deploy', 'rollback');
const COMMIT = 'git add . && git -c user.name=Test -c user.email=test@example.com commit --quiet --message';
const DATA = '/var/lib/postgresql/data';

const composeFile = (postgres: string) => `name: shop
x-rollcall: { host: "ssh://server", protect: true }
services:
  web:
    image: rollcall/webapp
    x-rollcall: { port: 3000, route: / }
  db:
    image: ${postgres}
    restart: always
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ["data:${DATA}"]
    healthcheck: { test: [CMD, pg_isready, --host=127.0.0.1] }
  reports:
    image: rollcall/webapp
    profiles: [reporting]
    deploy: { replicas: 0 }
    x-rollcall: { port: none }
volumes: { data: {}, pgdata: {} }
`;

// The tests share the server, and each starts with a clean checkout.
let stage: Stage;
let server: RemoteServer;
let terminal: Terminal;

beforeAll(async () => {
  stage = await Stage.open('protection');
  const [postgres, compose, started] = await Promise.all([
    stage.image('postgres', POSTGRES),
    dockerTool('docker-compose'),
    RemoteServer.start(stage, { dataDirectory: await stage.directory() }),
  ]);
  server = started;
  terminal = await Terminal.withCli(await stage.directory(), {
    DOCKER_CONFIG: dirname(dirname(compose)),
    COMPOSE_PROFILES: 'reporting',
    CI: '',
    NO_COLOR: '1',
    PATH: [server.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter),
  });
  await write('.gitignore', 'compose.override.yaml\nlog\npid\n');
  await write('compose.yaml', composeFile(postgres).replace(', protect: true', ''));
  await terminal.run(`mkdir src && git init --quiet --initial-branch main && ${COMMIT} First`);
  await write('compose.yaml', composeFile(postgres));
  await terminal.run(`git remote add origin git@git.example.com:acme/shop.git && ${COMMIT} Second`);
  expect(await succeed(DEPLOY)).not.toContain('!');
  await sql('CREATE TABLE orders AS SELECT generate_series(1, 150)');
});

afterEach(async () => {
  await terminal.run('git checkout --quiet --force main');
  await rm(join(terminal.directory, 'compose.override.yaml'), { force: true });
});

afterAll(() => stage?.close());

const write = (file: string, text: string) => writeFile(join(terminal.directory, file), text);
const read = (file: string) => readFile(join(terminal.directory, file), 'utf8');
const edit = async (from: string, to: string) =>
  write('compose.yaml', (await read('compose.yaml')).replace(from, to));

/** @returns stdout and stderr, followed by the exit code */
const run = (line: string) => terminal.run(`{ ${line}; } 2>&1; echo "exit $?"`);
const onTerminal = (line: string, typed: string) =>
  run(`echo ${typed} | script --quiet --return --command '${line}' /dev/null`);

async function succeed(line: string): Promise<string> {
  const output = await run(line);
  expect(output).toMatch(/exit 0\n$/);
  return output;
}

/** Expects a command to fail without changing a container or a volume. @returns its output */
async function rejected(code: string, command: () => Promise<string>): Promise<string> {
  const state = () => server.shell('docker ps --all --format "{{.ID}} {{.State}}"; docker volume ls --quiet');
  const before = await state();
  const output = await command();
  expect(output).toMatch(new RegExp(`\\[${code}\\].*exit 1\n$`, 's'));
  expect(await state()).toBe(before);
  return output;
}

async function killAt(line: RegExp, command: string): Promise<void> {
  await write('log', '');
  const killed = run(`${command} > log 2>&1 & echo $! > pid; wait $!`);
  await until(`${line}`, () => read('log'), { accept: (log) => line.test(log), limitMs: 300_000 });
  await terminal.run('kill -KILL $(cat pid)');
  expect(await killed).toMatch(/exit 137\n$/);
}

const DATABASES = 'docker ps --filter label=rollcall.service=db --format {{.Names}}';
const sql = (query: string) =>
  server.shell(`docker exec $(${DATABASES}) psql -U postgres --no-align --tuples-only --command '${query}'`);
const orders = () => sql('SELECT count(*) FROM orders');

test('a renamed volume and a forgotten profile are marked, and a script cannot apply them', async () => {
  await edit('"data:', '"pgdata:');
  const output = await rejected('NOT_CONFIRMED', () => run(`COMPOSE_PROFILES= ${DEPLOY}`));
  expect(output).toContain('! db leaves the volume shop_data, and starts with the empty shop_pgdata');
  expect(output).toContain('! reports is removed because COMPOSE_PROFILES does not include reporting');
});

test('the server protects the app from an old checkout that has an ignored override file', async () => {
  await terminal.run('git checkout --quiet HEAD~');
  await write('compose.override.yaml', 'services: { db: { ports: ["5432:5432"] } }');
  const output = await rejected('NOT_CONFIRMED', () => run(DEPLOY));
  expect(output).toContain('! this checkout is older than release 1');
  expect(output).toContain('! the settings in compose.override.yaml are deployed');
  expect(output).toContain('! the port 5432:5432/tcp of db becomes public on all addresses');
});

test('another repository with the same name can neither deploy nor remove the app', async () => {
  const other = await stage.directory();
  await terminal.run(`cp compose.yaml ${other} && cd ${other} && git init --quiet && ${COMMIT} Other`);
  for (const command of [DEPLOY, 'rollcall down']) {
    const output = await rejected('APP_TAKEN', () => onTerminal(`cd ${other} && ${command}`, 'y'));
    expect(output).toContain('belongs to the repository git.example.com/acme/shop');
  }
});

test('a shallow clone over HTTPS deploys a newer commit, and the release records its author', async () => {
  await edit('replicas: 0 }', 'replicas: 0 }\n    environment: { FORMAT: pdf }');
  const clone = await stage.directory();
  await terminal.run(`${COMMIT} Third && git clone --quiet --depth 1 file://$PWD ${clone}`);
  await terminal.run(`git -C ${clone} remote set-url origin https://ci:token@git.example.com/acme/shop`);
  expect(await succeed(`cd ${clone} && GITHUB_ACTOR=release-bot ${DEPLOY}`)).not.toContain('!');
  expect(await succeed('rollcall releases')).toMatch(
    /^2 \(current\).*\n +by release-bot \(.+@.+\), from compose.yaml$/m,
  );
});

test('a reboot after a killed deploy starts one database, and no committed row is lost', async () => {
  // The successor never becomes ready, so the deploy is still running when it is killed.
  await edit('--host=127.0.0.1', '--port=1');
  await killAt(/db2 +started/, DEPLOY);
  await until('the successor to accept sessions', orders);
  await server.reboot();
  expect(await server.shell(DATABASES)).toBe('shop-db2');
  await until('the database to recover', orders);
  await sql('INSERT INTO orders SELECT generate_series(151, 300)');

  expect(await succeed('rollcall ps')).toContain('shop: a deploy or rollback has not finished');
  await succeed(ROLLBACK);
  const policy = `docker inspect --format '{{.Name}} {{.HostConfig.RestartPolicy.Name}}' $(${DATABASES} --all)`;
  expect(await server.shell(policy)).toBe('/shop-db1 always');
  expect(await orders()).toBe('300');
});

test('a rollback after a deploy that was killed in before-deploy keeps the running release', async () => {
  await edit('route: /', 'route: /, before-deploy: [sh, -c, "echo migrating; sleep 600"]');
  await killAt(/migrating/, DEPLOY);
  await server.shell('docker rm --force shop-web-before-deploy');
  expect(await succeed(ROLLBACK)).toMatch(/No changes.*runs release 2/s);
});

test('a rollback undrains the nodes that a killed deploy has drained', async () => {
  await edit('  web:', '  web:\n    environment: { VERSION: next }');
  await killAt(/s2 +in rotation/, DEPLOY.replace('--watch 0', '--watch 600'));
  // The deploy does the same at the end of its watch.
  await succeed('rollcall drain s1');
  expect(await succeed(ROLLBACK)).toMatch(/s1 +in rotation.*runs release 2/s);
  expect(await succeed('rollcall ps')).not.toContain('not finished');
});

test('ps reports a second writer', async () => {
  await server.shell(
    `docker run --detach --name stray -v shop_data:${DATA} --entrypoint sleep rollcall/webapp 600`,
  );
  const output = await succeed('rollcall ps');
  await server.shell('docker rm --force stray');
  expect(output).toMatch(/db1.*it and the container stray both write to shop_data/);
});

test('down --volumes in a subdirectory deletes nothing without the name of the app', async () => {
  const line = 'cd src && rollcall down --volumes';
  await rejected('NOT_CONFIRMED', () => run(line));
  const output = await rejected('NOT_CONFIRMED', () => onTerminal(line, 'y'));
  expect(output).toContain(`! the volume shop_data (${DATA} of db1) will be deleted with all its data`);
  expect(output).toContain("at ssh://server, type the app's name (shop)");
});

test('after down, the data is still guarded, and the releases with their secrets are gone', async () => {
  expect(await onTerminal('rollcall down', 'y')).toMatch(
    /! the history of 2 releases will be deleted.*shop is down.*exit 0/s,
  );
  const stored = await server.shell('cat /var/lib/docker/volumes/rollcall.releases.shop/_data/*');
  expect(stored).not.toMatch(/secret|token/);
  await edit(', protect: true', '');
  await edit('"data:', '"pgdata:');
  expect(await rejected('NOT_CONFIRMED', () => run(DEPLOY))).toContain('! db leaves the volume shop_data');
});

test('--yes lifts the protection, after which a script gets a warning', async () => {
  await edit('protect: true', 'protect: false');
  expect(await succeed(`${DEPLOY} --yes`)).toContain('! shop is no longer protected');
  expect(await orders()).toBe('300');
  expect(await succeed('rollcall down --service reports')).toContain(
    'Warning: reports will be stopped and removed.',
  );
});

test('typing the name of the app deletes everything', async () => {
  expect(await onTerminal('rollcall down --volumes', 'shop')).toMatch(/exit 0\n$/);
  expect(await server.shell('docker ps --all --quiet; docker volume ls --quiet')).toBe('');
});
