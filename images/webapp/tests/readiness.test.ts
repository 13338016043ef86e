import { AMPLE_TIME, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterEach, beforeAll, expect, it } from 'vitest';

/** Responds to its health check with 503 until /tmp/ready exists. */
const APP = `
const { existsSync } = require('node:fs');
require('node:http').createServer((request, response) => {
  response.writeHead(request.url === '/up' && existsSync('/tmp/ready') ? 200 : 503).end();
}).listen(4000);
`;

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('readiness');
});
afterEach(() => stage.close());

const ownApp = (env: Record<string, string>) =>
  stage.run({
    image: 'rollcall/webapp',
    files: { '/app/server.js': APP },
    env: { ROLLCALL_COMMAND: 'node server.js', ROLLCALL_PORT: '4000', ...env },
  });

async function untilState(node: TestContainer, expected: object): Promise<void> {
  await until(`status ${JSON.stringify(expected)}`, async () => {
    expect(JSON.parse((await node.readFile('/run/rollcall/status.json')) ?? '')).toMatchObject(expected);
    return true;
  });
}

it("runs the user's app in /app, and announces it as ready only while it passes its check", async () => {
  const node = await ownApp({ ROLLCALL_CHECK: '/up' });
  const problem = 'the app is not ready: GET /up responded with 503 on port 4000';
  await untilState(node, { problem, roleStatus: { port: 4000, state: 'starting' } });
  await node.exec(['touch', '/tmp/ready']);
  await untilState(node, { roleStatus: { state: 'ready', app: { ready: true } } });
  await node.exec(['rm', '/tmp/ready']);
  await untilState(node, { problem, roleStatus: { state: 'starting' } });
});

it('with ROLLCALL_CHECK=tcp an app is ready when it accepts connections; behind a shell, its exit is awaited', async () => {
  const SLOW_TO_END = `${APP}
process.on('SIGTERM', () => setTimeout(() => { console.log('the end'); process.exit(); }, 100));`;
  const node = await stage.run({
    image: 'rollcall/webapp',
    files: { '/app/server.js': SLOW_TO_END, '/app/start.sh': 'node server.js\ntrue\n' },
    env: { ...AMPLE_TIME, ROLLCALL_COMMAND: 'sh start.sh', ROLLCALL_PORT: '4000', ROLLCALL_CHECK: 'tcp' },
  });
  await untilState(node, { roleStatus: { state: 'ready' } });
  expect(await node.stop()).toBe(0);
  expect(await node.logs()).toMatch(/^the end$/m);
});

it('reports an invalid configuration and does not start', async () => {
  const node = await ownApp({ ROLLCALL_CHECK: 'health', ROLLCALL_WEIHGT: '3' });
  expect(await node.waitForExit()).toBe(78);
  const logs = await node.logs();
  expect(logs).toContain('ROLLCALL_CHECK');
  expect(logs).toContain('did you mean ROLLCALL_WEIGHT?');
});

it('NODE_OPTIONS applies to the app only', async () => {
  const node = await stage.run({
    image: 'rollcall/webapp',
    files: {
      '/opt/mark.cjs': "require('node:fs').appendFileSync('/tmp/marked', process.argv[1] + '\\n');",
    },
    env: { NODE_OPTIONS: '--require=/opt/mark.cjs', ROLLCALL_SYSLOG: 'tcp://no-collector' },
  });
  await untilState(node, { roleStatus: { state: 'ready' } });
  expect(await node.readFile('/tmp/marked')).toBe('/opt/rollcall/demo/server.js\n');
});
