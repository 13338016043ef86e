import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dockerTool, request, Stage, threeFreePorts } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed, withName } from './named.ts';
import { Terminal } from './terminal.ts';

/** Responds with what it was given. The store also counts its starts in a volume. */
const SERVER = `
const fs = require('node:fs');
const read = (path) => (fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : null);
if (process.env.CRASH) process.exit(1);
if (process.env.IS_STORE) fs.appendFileSync('/data/starts', 'x');
process.on('SIGTERM', () => process.exit());
const http = require('node:http');
http.createServer((request, response) => {
  const [, other] = request.url.split('/via/');
  // A kept connection could be closed just as it is reused.
  if (other) return http.get('http://' + other, { agent: false }, (incoming) => incoming.pipe(response));
  const files = { token: read('/run/secrets/token'), config: read('/etc/app.conf'), starts: read('/data/starts') };
  response.end(JSON.stringify({ version: process.env.VERSION, price: process.env.PRICE, ...files }));
}).listen(3000);
`;

// The tests build on each other: each starts from the state that the previous one left.
const name = `app${randomLetters()}`;
let stage: Stage;
let terminal: Terminal;
let http: string;

const composeFile = (image: string, stats: string) => `version: "3.8"
name: ${name}
x-rollcall: { http: ${http}, stats: ${stats} }
x-app: &app
  image: ${image}
  command: [node, /server.js]
services:
  web:
    <<: *app
    environment: { VERSION: "\${VERSION}", PRICE: "$$5", CRASH: "\${WEB_CRASH:-}" }
    depends_on:
      api: { condition: service_started }
      seed: { condition: service_completed_successfully }
    secrets: [token]
    configs: [{ source: app, target: /etc/app.conf }]
    x-rollcall:
      route: /
      set: { response-header: "X-Version: \${VERSION}" }
  api:
    <<: *app
    environment: { VERSION: "\${VERSION}" }
    logging: { driver: local }
    x-rollcall:
  seed:
    <<: *app
    command: [sh, -c, "echo seeding; exit \${SEED_EXIT:-0}"]
    depends_on: { store: { condition: service_healthy } }
    logging: { driver: local }
  store:
    <<: *app
    environment: { IS_STORE: "1", CRASH: "\${STORE_CRASH:-}" }
    volumes: [data:/data]
    logging: { driver: local }
volumes: { data: {} }
secrets: { token: { environment: TOKEN } }
configs: { app: { file: ./app.conf } }
`;

beforeAll(async () => {
  stage = await Stage.open('app-file');
  const [node, compose, [port, stats]] = await Promise.all([
    stage.nodeImage(),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  http = port;
  const script = Buffer.from(SERVER).toString('base64');
  const image = await stage.image(
    name,
    `FROM ${node}\nUSER root\nRUN echo ${script} | base64 -d > /server.js\nEXPOSE 3000\nCMD ["node"]`,
  );
  terminal = await Terminal.withCli(await stage.directory(), { DOCKER_CONFIG: dirname(dirname(compose)) });
  // As an editor on Windows saves it.
  await write('docker-compose.yml', `\uFEFF${composeFile(image, stats).replaceAll('\n', '\r\n')}`);
  await write('.env', "VERSION=1\r\nTOKEN='first$ecret'\r\n");
  await write('app.conf', 'one');
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

const write = (file: string, text: string) => writeFile(join(terminal.directory, file), text);

/** @returns stdout and stderr, followed by the exit code */
function run(line: string): Promise<string> {
  const options = /rollcall (deploy|rollback)/.test(line) ? ' --watch 0 --ready-limit 600' : '';
  return terminal.run(`{ ${line}${options}; } 2>&1; echo "exit $?"`);
}

async function succeed(line: string): Promise<string> {
  const output = await run(line);
  expect(output).toMatch(/exit 0\n$/);
  return output;
}

const get = async (path = '') =>
  (await request(`http://127.0.0.1:${http}/${path}`)).json<Record<string, string>>();
const containers = () => terminal.run(`docker ps --quiet --filter label=rollcall.cluster=${name}`);

/** @returns the distinct statuses, and the errors of requests that got no response */
async function statusesDuring(action: Promise<unknown>): Promise<unknown[]> {
  const settled = Promise.allSettled([action]).then(() => true);
  const statuses = new Set<unknown>();
  do statuses.add(await request(`http://127.0.0.1:${http}/`).then(({ status }) => status, String));
  while (!(await Promise.race([settled, sleep(50, false)])));
  return [...statuses];
}

test('--dry-run prints the plan and creates nothing', async () => {
  const output = await succeed('rollcall deploy --dry-run');
  expect(output).toMatch(
    /create +ha +balancer; publishes \d+.*\n +create +store +container.*\n +run +seed +job\n +create +api +1 node/,
  );
  expect((await withName(stage.docker, name)).filter((each) => !each.startsWith('image '))).toEqual([]);
});

test('one command starts nodes, a job and a plain container, with their secrets and configs', async () => {
  const output = await succeed('rollcall deploy');
  expect(output).toMatch(/store1 +ready[\s\S]*seeding[\s\S]*runs release 1/);
  expect(output).not.toContain('first$ecret');
  expect(await get()).toMatchObject({ version: '1', price: '$5', token: 'first$ecret', config: 'one' });
  expect(await get('via/store:3000')).toMatchObject({ starts: 'x' });
  expect(await get('via/api:3000')).toMatchObject({ version: '1', token: null });
});

test('each container has the log driver of its service', async () => {
  const names = ['api1', 'seed1', 'store1'].map((node) => `${name}-${node}`).join(' ');
  const drivers = await terminal.run(`docker inspect --format '{{.HostConfig.LogConfig.Type}}' ${names}`);
  expect(drivers).toBe('local\nlocal\nlocal\n');
});

test('a second deploy changes nothing', async () => {
  const before = await containers();
  expect(await succeed('rollcall deploy')).toMatch(/:\n {2}No changes.\n\w+ runs release 1\nexit/);
  expect(await containers()).toBe(before);
});

test('a failed job replaces nothing', async () => {
  const before = await containers();
  expect(await run('VERSION=2 SEED_EXIT=3 rollcall deploy')).toMatch(
    /the job seed exited with code 3 \[JOB_FAILED\][\s\S]*exit 1/,
  );
  expect(await containers()).toBe(before);
});

test('a deploy that fails part-way returns every service to the current release', async () => {
  const output = await run('VERSION=2 WEB_CRASH=1 rollcall deploy');
  expect(output).toMatch(
    /api2 +in rotation[\s\S]*returning api to release 1[\s\S]*\[NODE_DOWN\][\s\S]*runs release 1.\nexit 1/,
  );
  expect([await get(), await get('via/api:3000')]).toMatchObject([{ version: '1' }, { version: '1' }]);
});

test('a plain container that fails to start is replaced by its predecessor, with its data', async () => {
  expect(await run('STORE_CRASH=1 rollcall deploy')).toMatch(
    /store1 +stopped[\s\S]*store2 +started[\s\S]*running again[\s\S]*exit 1/,
  );
  expect(await get('via/store:3000')).toMatchObject({ starts: 'xx' });
});

test('a rollback restores environment, secrets, configs and settings on a machine without them', async () => {
  await write('app.conf', 'two');
  await appendFile(join(terminal.directory, '.env'), 'VERSION=2\nTOKEN=second\n');
  await succeed('rollcall deploy');
  expect(await get()).toMatchObject({ version: '2', token: 'second', config: 'two' });

  const elsewhere = await stage.directory();
  const file = await readFile(join(terminal.directory, 'docker-compose.yml'), 'utf8');
  await writeFile(join(elsewhere, 'compose.yaml'), file.replaceAll('{VERSION}', '{VERSION:?}'));
  await mkdir(join(elsewhere, 'src'));
  const there = `cd ${elsewhere}/src && rollcall`;
  const releases = await succeed(`${there} releases`);
  expect(releases).toMatch(
    /^2 \(current\) .* UTC +- +api: environment: VERSION\n +web: environment: VERSION, settings: response-header, secrets\n +by .*, from docker-compose.yml\n1 /m,
  );
  expect(await succeed(`${there} rollback`)).toContain('runs release 1');
  expect(await get()).toMatchObject({ version: '1', token: 'first$ecret', config: 'one' });
  expect((await request(`http://127.0.0.1:${http}/`)).headers['x-version']).toBe('1');
  expect(await succeed(`${there} ps`)).toMatch(
    /RELEASE +AT ha\ns\d +running .* 1 +up\n[\s\S]*store1 +running .* 1 +store\n/,
  );
  expect(await run(`${there} rollback`)).toMatch(
    /has no earlier release \[RELEASE_UNKNOWN\]\n +Releases: 2, 1/,
  );
});

test('a renamed database stops first, a renamed service loses no request, and a deleted one is removed', async () => {
  const file = await readFile(join(terminal.directory, 'docker-compose.yml'), 'utf8');
  await write(
    'docker-compose.yml',
    file
      .replaceAll('store:', 'db:')
      .replace('  web:', '  site:')
      .replace(/ {2}api:\r\n[\s\S]*?x-rollcall:\r\n/, '')
      .replace(/ +api: .*\r\n/, ''),
  );
  const deploying = succeed('rollcall deploy');
  const [output, statuses] = await Promise.all([deploying, statusesDuring(deploying)]);
  expect(statuses).toEqual([200]);
  expect(output).toMatch(
    /remove +api +1 node; volumes are kept[\s\S]*store1 +stopped and removed[\s\S]*db1 +started[\s\S]*runs release 3\n +site +http/,
  );
  expect(await get('via/db:3000')).toMatchObject({ starts: 'xxx' });
  expect(await succeed('rollcall ps')).not.toContain('api');
});

test('an override file in COMPOSE_FILE is merged key by key, also from a subdirectory', async () => {
  const [port] = await threeFreePorts();
  const override = `name: ${name}-staging\nx-rollcall: { http: ${port} }\nservices: { site: { x-rollcall: { route: "\${DOMAIN}" } } }`;
  await write('staging.yaml', override);
  await mkdir(join(terminal.directory, 'src'));
  const dotEnv = await readFile(join(terminal.directory, '.env'), 'utf8');
  await write('.env', `${dotEnv}COMPOSE_FILE=docker-compose.yml:staging.yaml\nDOMAIN=staging.test\n`);
  // The base file's port for the stats page is inherited, and production has it.
  const output = await run('cd src && rollcall deploy --dry-run');
  expect(output).toContain(`in use by the app "${name}" [PORT_TAKEN]`);
  await write('staging.yaml', 'x-rollcall: { host: $SERVER }');
  expect(await run('cd src && rollcall down')).toContain('x-rollcall.host needs the variable SERVER');
  await write('.env', dotEnv);
});

test('a database is not started on a volume that another container writes to', async () => {
  const [http, stats] = await threeFreePorts();
  await write(
    'staging.yaml',
    JSON.stringify({
      name: `${name}-staging`,
      'x-rollcall': { http, stats },
      volumes: { data: { name: `${name}_data` } },
    }),
  );
  const output = await run('rollcall deploy -f docker-compose.yml -f staging.yaml');
  expect(output).toContain(`because the container ${name}-db1 writes to it [VOLUME_IN_USE]`);
});

test('a key that Rollcall cannot honor is rejected with its file and service', async () => {
  await write(
    'staging.yaml',
    'services:\n  site:\n    labels: [rollcall.a=b]\n  db:\n    labels: [rollcall.a=b]\n',
  );
  const output = await run('rollcall deploy -f docker-compose.yml -f staging.yaml');
  expect(output).toMatch(
    /2 problems \[APP_FILE_INVALID\]\n +staging.yaml: service db: labels .*\n +staging.yaml: service site: labels /,
  );
});

test('down keeps only the data', async () => {
  expect(await succeed('rollcall down')).toContain(`${name}_data`);
  const left = await withName(stage.docker, name);
  expect(left.filter((each) => !/^image (?!rollcall-)/.test(each))).toEqual([`volume ${name}_data`]);
});
