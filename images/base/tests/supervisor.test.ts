import { AMPLE_TIME, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { testRoleImage } from './test-role/image.ts';
import { startReport } from './test-role/reports.ts';

let stage: Stage;
let container: TestContainer;
beforeAll(async () => {
  stage = await Stage.open('supervisor');
  const image = await testRoleImage(stage, { args: [], environment: {} });
  container = await stage.run({
    image,
    env: { ...AMPLE_TIME, TEST_IGNORES_TERM: 'stubborn', TEST_STOP_SECONDS: '0' },
  });
  await startReport(container, 'stubborn');
  await startReport(container, 'stops-first');
  await until('the handler to run', () => container.readFile('/run/rollcall/status.json'));
});
afterAll(() => stage.close());

/**
 * Evaluates an expression with `services`, a Supervisor, in the container.
 *
 * @returns its value, or the error's code or name
 */
async function evaluate(expression: string, scandir = '/run/rollcall/scandir'): Promise<unknown> {
  const { stdout, stderr } = await container.exec([
    'node',
    '--input-type=module',
    '--eval',
    `import { Supervisor } from '/opt/rollcall/node_modules/@rollcall/supervision/dist/index.js';
     const services = new Supervisor('${scandir}');
     const result = await (async () => ${expression})().catch((error) => error.name === 'SupervisionError' ? error.code : error.name);
     process.stdout.write(JSON.stringify({ result }));`,
  ]);
  expect(stderr).toBe('');
  return JSON.parse(stdout).result;
}

it('reports the status of each service', async () => {
  expect(await evaluate('(await services.statuses()).map(({ name }) => name)')).toEqual([
    'configured',
    'crashing',
    'forking',
    'from-variable',
    'handler',
    'serf',
    'stops-first',
    'stubborn',
  ]);
  expect(await evaluate(`services.status('stops-first')`)).toEqual({
    name: 'stops-first',
    up: true,
    ready: true,
    held: false,
    since: expect.closeTo(Date.now(), -6),
    pid: expect.any(Number),
  });
});

it('stops a service, which stays down until it is started', async () => {
  expect(await evaluate(`services.down('stops-first')`)).toEqual({ killed: false });
  expect(await evaluate(`services.status('stops-first')`)).toMatchObject({
    up: false,
    held: false,
    ended: { exitCode: 0 },
  });
  await evaluate(`services.up('stops-first')`);
  await until(
    'the service to be up',
    async () => (await evaluate(`services.status('stops-first')`)) as { up: boolean },
    {
      accept: ({ up }) => up,
    },
  );
});

it('kills a service that does not stop, and reports it', async () => {
  expect(await evaluate(`services.down('stubborn')`)).toEqual({ killed: true });
  expect(await evaluate(`services.status('stubborn')`)).toMatchObject({
    up: false,
    ended: { signal: 'SIGKILL' },
  });
});

it('restarts a service or sends it a signal, and s6 keeps it up', async () => {
  for (const action of [`services.restart('configured')`, `services.signal('configured', 'SIGKILL')`]) {
    const before = (await evaluate(`services.status('configured')`)) as { pid: number };
    await evaluate(action);
    await until(
      'a new process',
      () => evaluate(`services.status('configured')`) as Promise<{ pid?: number }>,
      {
        accept: ({ pid }) => pid !== undefined && pid !== before.pid,
      },
    );
  }
});

it('reports the changes of a service', async () => {
  expect(
    await evaluate(`{
      const { readdirSync } = await import('node:fs');
      // One listener belongs to the handler.
      const listeners = () => readdirSync('/run/rollcall/scandir/configured/event').length;
      const until = async (holds) => {
        while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5));
      };
      await until(() => listeners() === 1);
      let changes = 0;
      const end = services.watch(() => (changes += 1));
      await until(() => listeners() === 2);
      await services.signal('configured', 'SIGKILL');
      await until(() => changes > 0);
      end();
      return 'changed';
    }`),
  ).toBe('changed');
});

it('waits until a service is ready', async () => {
  // The shorter timeout expires while s6-svwait is still starting.
  for (const limitMs of [1, 100]) {
    expect(await evaluate(`services.waitUntilReady('from-variable', { limitMs: ${limitMs} })`)).toBe(
      'NOT_READY',
    );
  }
  expect(
    await evaluate(
      `services.waitUntilReady('from-variable', { limitMs: 60_000, signal: AbortSignal.timeout(1) })`,
    ),
  ).toBe('TimeoutError');
  const waiting = evaluate(`services.waitUntilReady('from-variable', { limitMs: 600_000 })`);
  await container.exec(['touch', '/run/is-ready']);
  expect(await waiting).toBeUndefined();
  expect(await evaluate(`services.waitUntilReady('forking', { limitMs: 600_000 })`)).toBeUndefined();
  expect(await evaluate(`services.waitUntilReady('forking', { limitMs: 1 })`)).toBeUndefined();
});

it('does not wait for a service that is backing off', async () => {
  expect(await evaluate(`services.waitUntilReady('crashing', { limitMs: 600_000 })`)).toBe('SERVICE_HELD');
});

it('reports an unknown service and a missing scan directory', async () => {
  expect(await evaluate(`services.status('unknown')`)).toBe('SERVICE_UNKNOWN');
  expect(await evaluate(`services.status('serf')`, '/opt/rollcall/scandir')).toBe('CONTROL_FAILED');
});
