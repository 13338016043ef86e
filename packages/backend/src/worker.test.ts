import type { Context } from '@rollcall/handler';
import type { ServiceStatus } from '@rollcall/supervision';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Probe } from './check.ts';
import { NOT_CHECKED } from './readiness.ts';
import type { BackendConfig } from './variables.ts';
import { Worker } from './worker.ts';

let problems: (string | undefined)[];
let commands: string[];
let isUp: boolean;
let worker: Worker;

function start(probe?: Probe): Worker {
  const silent = () => undefined;
  const context = {
    config: { port: 0, service: 'jobs' },
    log: { info: silent, warn: silent },
    services: {
      status: async (name: string): Promise<ServiceStatus> => {
        return { name, up: isUp, ready: isUp, held: false, since: 0, pid: 1 };
      },
      finish: async (name: string) => void commands.push(`finish ${name}`),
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
