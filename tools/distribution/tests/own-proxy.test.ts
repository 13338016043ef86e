/** A project that keeps its own proxy in front, selected with Compose's options. Each test continues the last. */
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, request, Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Terminal } from './terminal.ts';

const DEPLOY = 'deploy --watch 0 --ready-limit 600';
const SCHEDULER = 'scheduler-for-the-reports-of-all-customers';
const FORWARD = `http.createServer((_, response) => fetch('http://My_Site:3000/')
  .then(({ status }) => status, () => 'nothing').then((result) => response.end('got ' + result))).listen(443)`;

const composeFile = (proxy: string) => `name: \${APP:?}
x-rollcall: { http: "\${HTTP:?}", stats: "\${STATS:?}" }
services:
  edge:
    image: ${proxy}
    command: [--eval, ${JSON.stringify(FORWARD)}]
    stop_signal: SIGKILL
    ports: ["127.0.0.1:\${EDGE:?}:443"]
  My_Site:
    image: rollcall/webapp
    profiles: [site]
  ${SCHEDULER}:
    extends: My_Site
    image: ${proxy}
    command: [--eval, "setInterval(Date, 1e6)"]
    stop_signal: SIGKILL
`;

let stage: Stage;
let terminal: Terminal;
let url: string;

const rollcall = (line: string) => terminal.run(`rollcall ${line} --env-file live.env 2>&1`);
const untilProxyGets = (result: string) =>
  until(`the proxy to get ${result}`, () => request(url), {
    accept: (response) => response.text() === `got ${result}`,
  });

beforeAll(async () => {
  stage = await Stage.open('own-proxy');
  const proxy = await stage.image(
    'hub/caddy',
    'FROM rollcall/webapp\nUSER 0\nHEALTHCHECK NONE\nENTRYPOINT ["node"]',
  );
  const directory = await stage.directory();
  const DOCKER_CONFIG = dirname(dirname(await dockerTool('docker-compose')));
  terminal = await Terminal.withCli(directory, { DOCKER_CONFIG, NO_COLOR: '1' });
  const [http, stats, edge] = await threeFreePorts();
  url = `http://127.0.0.1:${edge}/`;
  await writeFile(join(directory, 'compose.yaml'), composeFile(proxy));
  await writeFile(
    join(directory, 'live.env'),
    `APP=own-proxy-${edge}\nHTTP=${http}\nSTATS=${stats}\nEDGE=${edge}\n`,
  );
});

afterAll(() => rollcall('down --volumes --yes').finally(() => stage?.close()));

test('all missing variables are reported at once', async () => {
  expect(await terminal.run('rollcall deploy 2>&1 || true')).toContain('variables: APP, EDGE, HTTP, STATS.');
});

test('an app without nodes runs', async () => {
  expect(await rollcall('init')).toContain('edge stays a plain container, because it terminates TLS.');
  await rollcall(DEPLOY);
  await untilProxyGets('nothing');
  expect(await rollcall('ps')).toContain('edge');
});

test('a profile adds nodes behind the proxy, and the service that extends them stays plain', async () => {
  const output = await rollcall('init --profile site');
  expect(output).toContain('My_Site.x-rollcall.port: 3000');
  expect(output).toContain(`${SCHEDULER}.x-rollcall.plain: true`);
  await rollcall(`${DEPLOY} --profile site`);
  await untilProxyGets('200');
  expect(await rollcall(`${DEPLOY} --profile site`)).toContain('No changes.');
});
