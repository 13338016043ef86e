import { AMPLE_TIME, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

/**
 * Fails to load while /tmp/broken exists. With /tmp/slow it loads only when /tmp/go exists. Logs its drain, and with
 * /tmp/slow-end it exits only when /tmp/end exists.
 */
const ROLE = `
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineHandler } from '@rollcall/handler';

if (existsSync('/tmp/broken')) throw new Error('broken');
if (existsSync('/tmp/slow')) {
  writeFileSync('/tmp/loading', '');
  while (!existsSync('/tmp/go')) await sleep(10);
}
export default defineHandler({
  name: 'slow-to-load',
  variables: {},
  services: [],
  start: ({ log }) => ({
    drain: async () => log.info('the role drains'),
    undrain: async () => undefined,
    close: async () => {
      while (existsSync('/tmp/slow-end') && !existsSync('/tmp/end')) await sleep(10);
    },
  }),
});
`;

const HANDLER = '/run/rollcall/scandir/handler';

/** Avoids `exec`, whose result the engine discards if the file makes the container exit. */
const createFile = (container: TestContainer, path: string) => container.writeFiles({ [path]: '' });

const untilRunning = (container: TestContainer) =>
  until('the handler and the agent to run', () => container.logs(), {
    accept: (logs) => logs.includes('"started"') && logs.includes('connected to the Serf agent'),
  });

let stage: Stage;
let node: TestContainer;
beforeAll(async () => {
  stage = await Stage.open('handler');
  node = await stage.run({
    image: 'rollcall/base',
    env: { ...AMPLE_TIME, ROLLCALL_DRAIN_SECONDS: '600' },
    files: { '/opt/rollcall/role/index.js': ROLE },
  });
  await untilRunning(node);
});
afterAll(() => stage.close());

it('a handler that cannot start on a running node is restarted, and the other services run on', async () => {
  const pidOf = async (service: string) =>
    (await node.exec(['s6-svstat', '-o', 'pid', `/run/rollcall/scandir/${service}`])).stdout;
  const before = await pidOf('serf');
  await node.exec(['touch', '/tmp/broken']);
  await node.exec(['s6-svc', '-k', HANDLER]);
  await until('the next handler to log the cause', async () => (await node.logs()).includes('BAD_ROLE'));
  await node.exec(['rm', '/tmp/broken']);
  await until('a handler that has started', async () => (await node.logs()).split('"started"').length > 2);
  expect(await pidOf('serf')).toBe(before);
});

it('a stop during the load of the role still drains it', async () => {
  await node.exec(['touch', '/tmp/slow']);
  await node.exec(['s6-svc', '-k', HANDLER]);
  await until('the next handler to load the role', () => node.readFile('/tmp/loading'));
  const stopped = node.stop({ timeoutSeconds: 900 });
  await until('the handler to be stopped', async () => {
    const { stdout } = await node.exec(['s6-svstat', '-o', 'wantedup', HANDLER]);
    return stdout.trim() === 'false';
  });
  await createFile(node, '/tmp/go');
  expect(await stopped).toBe(0);
  expect(await node.logs()).toContain('the role drains');
});

describe('a handler that has not exited by its drain timeout', () => {
  async function startSlowToEnd(stopSeconds: string) {
    const slow = await stage.run({
      image: 'rollcall/base',
      env: { ROLLCALL_DRAIN_SECONDS: '1', ROLLCALL_STOP_SECONDS: stopSeconds },
      files: { '/opt/rollcall/role/index.js': ROLE, '/tmp/slow-end': '' },
    });
    await untilRunning(slow);
    return slow;
  }

  it('may exit while the other services stop', async () => {
    const slow = await startSlowToEnd('600');
    const stopped = slow.stop({ timeoutSeconds: 900 });
    await until('the agent to stop', async () => (await slow.logs()).includes('Gracefully shutting down'));
    await createFile(slow, '/tmp/end');
    expect(await stopped, await slow.logs()).toBe(0);
  });

  it('is killed after their stop timeout', async () => {
    const slow = await startSlowToEnd('5');
    expect(await slow.stop({ timeoutSeconds: 900 })).toBe(70);
    expect(await slow.logs()).toContain(
      'handler: did not exit within 5050 ms of its stop timeout; killing it\n',
    );
  });
});
