import { type Engine, readBalancerState, readStatus } from '@rollcall/deploy';
import { foundBalancer } from '@rollcall/deploy/testing';
import { connect } from '@rollcall/drivers';
import { Cluster, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { pollProgram } from '../../deploy/src/engine/poll-program.ts';

let cluster: Cluster;
let container: TestContainer;
let engine: Engine;

beforeAll(async () => {
  cluster = await Cluster.open('polling');
  ({ container } = await cluster.balancer());
  engine = await connect();
});
afterAll(() => cluster?.close());

const balancer = () => ({ ...foundBalancer('ha'), id: container.id });
const status = () => readStatus(engine, balancer());
const state = () => readBalancerState(engine, balancer());

async function loops(): Promise<string[]> {
  const { Processes } = await cluster.stage.docker.getContainer(container.id).top();
  return (Processes as string[][])
    .map((row) => row.join(' '))
    .filter((row) => /read -r|const state/.test(row));
}

it.each<[string, () => Promise<unknown>]>([
  ['status', status],
  ['state', state],
])('reads the %s of a balancer again without a new exec', async (_, read) => {
  await until('the first result', read);
  const exec = vi.spyOn(engine, 'exec');
  onTestFinished(() => exec.mockRestore());
  await until('three reads without an exec', async () => {
    exec.mockClear();
    const results = await Promise.all([read(), read(), read()]);
    return !results.includes(undefined) && exec.mock.calls.length === 0;
  });
});

it('leaves no process in the container', async () => {
  await until('a loop to run', async () => (await status()) && (await loops()).length > 0);
  await until('the loops to exit', loops, { accept: (found) => found.length === 0 });
});

it('runs the program itself in an image that lacks the loop', async () => {
  const program = { program: 'echo', args: ['-n', 'hello'], loop: ['/opt/rollcall/bin/absent'] };
  for (let count = 0; count < 3; count += 1) {
    expect(await pollProgram(engine, container.id, program)).toBe('hello');
  }
});

it('follows a container that is paused, restarted and stopped', async () => {
  await status();
  const before = await until('a status', status);
  await container.pause();
  expect(await status()).toBeUndefined();
  await container.unpause();
  expect((await status())?.boot).toBe(before.boot);
  await container.restart({ timeoutSeconds: 0 });
  // The status file of the previous instance remains until the new one replaces it.
  await until('the status of the new instance', status, {
    accept: (seen) => seen !== undefined && seen.boot !== before.boot,
  });
  await container.stop({ timeoutSeconds: 0 });
  expect(await status()).toBeUndefined();
});
