import type { Context } from '@rollcall/handler';
import type { ServiceStatus } from '@rollcall/supervision';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Probe } from './check.ts';
import { NOT_CHECKED } from './readiness.ts';
import type { BackendConfig } from './variables.ts';
import { Worker } from './worker.ts';

let problems: (string | undefined)[];
let commands: string[];
let isUp: boolean;
let worker: Worker;
/** The app exits after its stop signal once this has resolved. */
let job: Promise<void> | undefined;

function start(probe?: Probe, roleStatus?: unknown): Worker {
  const silent = () => undefined;
  const context = {
    config: { port: 0, service: 'jobs' },
    before: { roleStatus },
    log: { info: silent, warn: silent },
    services: {
      status: async (name: string): Promise<ServiceStatus> => {
        return { name, up: isUp, ready: isUp, held: false, since: 0, pid: 1 };
      },
      finish: async (name: string) => {
        commands.push(`finish ${name}`);
        await job;
      },
      up: async (name: string) => void commands.push(`up ${name}`),
    },
    healthy: (problem?: string) => problems.push(problem),
    statusChanged: silent,
  };
  return new Worker(context as unknown as Context<BackendConfig>, ['app'], undefined, probe);
}

const untilState = (state: string) =>
  vi.waitUntil(() => worker.status().state === state, { timeout: 60_000 });

beforeEach(() => {
  problems = [];
  commands = [];
  job = undefined;
  isUp = true;
});
afterEach(() => worker.close());

it('is ready while its app stays up', async () => {
  worker = start();
  await untilState('ready');
  isUp = false;
  worker.servicesChanged([]);
  await untilState('starting');
  expect(problems).toEqual([NOT_CHECKED, undefined, 'the app is not ready: app keeps exiting']);
  expect(worker.status()).toMatchObject({ service: 'jobs', routes: [] });
  expect(worker.status()).not.toHaveProperty('port');
});

it("is ready when the image's own check passes, too", async () => {
  let isWell = false;
  worker = start(async () =>
    isWell ? { passed: true } : { passed: false, problem: 'no queue', refused: true },
  );
  await vi.waitUntil(() => problems.length > 1, { timeout: 60_000 });
  expect(problems).toEqual([NOT_CHECKED, 'the app is not ready: no queue']);
  isWell = true;
  await untilState('ready');
});

it('is drained when its app has exited, and restarts the app when the drain is cancelled', async () => {
  worker = start();
  await untilState('ready');
  await worker.drain({ signal: new AbortController().signal, deadline: 0 });
  isUp = false;
  worker.servicesChanged([]);
  expect(worker.status()).toMatchObject({ state: 'draining', hasEnded: true });
  isUp = true;
  await worker.undrain();
  await untilState('ready');
  expect(commands).toEqual(['finish app', 'up app']);
  expect(problems.filter((problem) => problem !== undefined)).toEqual([NOT_CHECKED]);
});

describe('during a job', () => {
  const budget = { signal: new AbortController().signal, deadline: 0 };
  let endJob: () => void;

  async function drainAndCancel(): Promise<void> {
    const cancel = new AbortController();
    const drained = worker.drain({ ...budget, canceled: cancel.signal });
    await new Promise(setImmediate);
    cancel.abort();
    await drained;
    await worker.undrain();
  }

  beforeEach(async () => {
    job = new Promise((resolve) => {
      endJob = resolve;
    });
    worker = start();
    await untilState('ready');
  });

  it('is undrained at once, gets one stop signal, and starts again after the job', async () => {
    await drainAndCancel();
    await drainAndCancel();
    expect(worker.status()).toMatchObject({ state: 'ready', restartsAfterJob: true });
    expect(commands).toEqual(['finish app']);
    endJob();
    await vi.waitUntil(() => !worker.status().restartsAfterJob, { timeout: 60_000 });
    expect(commands).toEqual(['finish app', 'up app']);
  });

  it('does not start again if it is stopped after a canceled drain', async () => {
    await drainAndCancel();
    const stopped = worker.drain(budget);
    endJob();
    await stopped;
    expect(commands).toEqual(['finish app']);
    expect(worker.status()).toMatchObject({ state: 'draining', hasEnded: true });
  });

  it('starts again even if its handler was restarted in the meantime', async () => {
    await drainAndCancel();
    await worker.close();
    worker = start(undefined, worker.status());
    endJob();
    await vi.waitFor(() => expect(commands.filter((each) => each === 'up app')).toHaveLength(1), 60_000);
  });

  it('gets no second grace period from a stop after a drain', async () => {
    await worker.drain({ ...budget, signal: AbortSignal.abort() });
    await worker.drain(budget);
    expect(worker.status()).toMatchObject({ state: 'draining', hasEnded: false });
  });
});
