import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { PAUSED_FILE, REQUESTED_FILE, readDirectory, writeState } from './directory.ts';
import { Scheduler, type SchedulerOptions } from './scheduler.ts';
import { type State, withRun } from './state.ts';
import type { ScheduleStatus } from './status.ts';

let directory: string;
let opened: Scheduler[];
let starts: (number | undefined)[];

/** A day and a time in January. */
const at = (time: string) => Date.parse(`2026-01-${time}Z`);
const setClock = (time: string) => vi.spyOn(Date, 'now').mockReturnValue(at(time));
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000 });
const stored = (expected: object) =>
  eventually(async () => expect((await readDirectory(directory)).stored).toMatchObject(expected));
const create = (file: string) => writeFile(join(directory, file), '');
const untilAborted = async (signal: AbortSignal) => void (await once(signal, 'abort'));

function open({ task, ...options }: Partial<SchedulerOptions> = {}) {
  let status: ScheduleStatus | undefined;
  const scheduler = new Scheduler({
    cron: '0 3 * * *',
    timezone: 'UTC',
    timeoutMs: 60_000,
    directory,
    task: async (signal, run) => {
      starts.push(run.scheduledAt);
      await task?.(signal, run);
    },
    onStatus: (next) => {
      status = next;
    },
    ...options,
  });
  scheduler.start();
  opened.push(scheduler);
  return {
    scheduler,
    reports: (expected: object) => eventually(() => expect(status).toMatchObject(expected)),
  };
}

async function registerAndStop(): Promise<void> {
  const { scheduler } = open();
  await stored({ runs: [] });
  await scheduler.close();
}

beforeEach(async () => {
  [directory, opened, starts] = [await mkdtemp(join(tmpdir(), 'runs-')), [], []];
  setClock('01T12:00');
});

afterEach(async () => {
  await Promise.all(opened.map((each) => each.close()));
  vi.restoreAllMocks();
  await rm(directory, { recursive: true });
});

it('starts each run once among several schedulers', async () => {
  const all = [open(), open(), open()];
  setClock('02T03:00');
  for (const { reports } of all) await reports({ nextAt: at('03T03:00'), runs: [{ outcome: 'succeeded' }] });
  expect(starts).toEqual([at('02T03:00')]);
});

it('makes up for the runs missed during a reboot once, after a delay', async () => {
  await registerAndStop();
  setClock('05T12:00');
  const { reports } = open();
  await reports({ nextAt: at('05T12:00:30'), runs: [] });
  setClock('05T12:00:30');
  await reports({ nextAt: at('06T03:00'), runs: [{ outcome: 'succeeded' }] });
  expect(starts).toEqual([at('02T03:00')]);
});

it('remembers the last success after it has left the recent runs', async () => {
  const run = { isRequested: true, startedAt: 1, deadline: 9, endedAt: 2 };
  let state: State = { cron: '0 4 * * *', timezone: 'UTC', handledUntil: 0, runs: [] };
  for (let number = 1; number <= 30; number++)
    state = withRun(state, { ...run, number, outcome: number === 1 ? 'succeeded' : 'failed' });
  await writeState(directory, state);
  await open().reports({ succeededAt: 2, runs: Array(20).fill({ outcome: 'failed' }) });
});

it('does not make up for the past times of a changed schedule', async () => {
  await registerAndStop();
  setClock('01T18:00');
  await open({ cron: '0 15 * * *' }).reports({ nextAt: at('02T15:00'), runs: [] });
});

it('a successor waits for the run of a draining scheduler', async () => {
  const finish = new AbortController();
  const old = open({ task: () => untilAborted(finish.signal) });
  setClock('02T03:00');
  await eventually(() => expect(starts).toHaveLength(1));
  const drained = old.scheduler.drain();
  const { reports } = open();
  setClock('04T04:00');
  await reports({ runs: [{ outcome: 'running' }] });
  await create(REQUESTED_FILE);
  await reports({ isRequested: true, runs: [{ outcome: 'running' }] });
  finish.abort();
  await drained;
  await reports({ nextAt: at('05T03:00'), runs: [{ outcome: 'succeeded' }, { outcome: 'succeeded' }] });
});

it('skips the times of a pause for good, but runs on request', async () => {
  await create(PAUSED_FILE);
  const { reports } = open();
  setClock('02T03:00');
  await stored({ handledUntil: at('02T03:00'), runs: [] });
  await create(REQUESTED_FILE);
  await reports({ runs: [{ outcome: 'succeeded', isRequested: true }] });
  await rm(join(directory, PAUSED_FILE));
  await reports({ nextAt: at('03T03:00') });
  expect(starts).toEqual([undefined]);
});

it.each([
  [{ outcome: 'failed', reason: 'no luck' }, { task: () => Promise.reject(new Error('no luck')) }],
  [{ outcome: 'timed out' }, { task: untilAborted, timeoutMs: 10 }],
])('records %j', async (result, options) => {
  await create(REQUESTED_FILE);
  await open(options).reports({ runs: [result] });
});

it('repeats no run when the clock steps back, but follows a large correction', async () => {
  const first = open();
  setClock('09T03:00');
  await first.reports({ runs: [{ outcome: 'succeeded' }] });
  await first.scheduler.close();
  setClock('09T02:50');
  const { reports } = open();
  await reports({ nextAt: at('10T03:00') });
  setClock('02T12:00');
  await stored({ handledUntil: at('02T12:00') });
  await reports({ nextAt: at('03T03:00') });
});

it('runs nothing while its directory is unusable, and recovers', async () => {
  const file = join(directory, 'state.json');
  await mkdir(file);
  await create(REQUESTED_FILE);
  const { reports } = open();
  await reports({ error: expect.stringContaining(file) });
  expect(starts).toEqual([]);
  await rm(file, { recursive: true });
  await reports({ runs: [{ outcome: 'succeeded' }] });
});

it('starts afresh from a damaged state', async () => {
  await create('state.json');
  open();
  await stored({ handledUntil: at('01T12:00'), runs: [] });
});

it('repeats no run when the state is lost', async () => {
  const { reports } = open();
  setClock('02T03:00');
  await reports({ runs: [{ outcome: 'succeeded' }] });
  await rm(join(directory, 'state.json'));
  await stored({ handledUntil: at('02T03:00'), runs: [] });
  expect(starts).toHaveLength(1);
});

it('gives the work of a dead scheduler time to stop', async () => {
  const run = { number: 1, isRequested: true, startedAt: 0, deadline: 0, outcome: 'running' } as const;
  await writeState(directory, { cron: 'manual', timezone: 'UTC', handledUntil: 0, runs: [run] });
  await create(REQUESTED_FILE);
  const openedAt = performance.now();
  const task = async () => expect(performance.now() - openedAt).toBeGreaterThan(900);
  await open({ orphanMs: 900, task }).reports({
    runs: [{ outcome: 'succeeded' }, { outcome: 'interrupted' }],
  });
});
