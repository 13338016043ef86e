import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RefreshSchedule } from './refresh-schedule.ts';

let schedule: RefreshSchedule;
/** When each refresh began, ms. */
let began: number[];
let errors: unknown[];

beforeEach(() => {
  vi.useFakeTimers();
  began = [];
  errors = [];
});
afterEach(() => {
  schedule.close();
  vi.useRealTimers();
});

/** The duration of each refresh; a negative one makes it fail. */
function open(tookMs: number) {
  const start = performance.now();
  schedule = new RefreshSchedule({
    pollIntervalMs: 2_000,
    refresh: async () => {
      began.push(performance.now() - start);
      if (tookMs < 0) throw new Error('no agent');
      await new Promise((resolve) => setTimeout(resolve, tookMs));
    },
    onError: (error) => errors.push(error),
  });
}

test('events are followed at once, also one after another, but in the long run a third of the time', async () => {
  open(10);
  for (let passed = 0; passed < 3_000; passed += 10) {
    schedule.refreshSoon();
    await vi.advanceTimersByTimeAsync(10);
  }
  expect(began.slice(0, 5)).toEqual([0, 10, 20, 30, 40]);
  expect(began.filter((at) => at >= 1_000 && at < 2_980)).toHaveLength(66);
});

test('a refresh that took very long delays the next by 2 s at most', async () => {
  open(60_000);
  void schedule.refreshNow();
  await vi.advanceTimersByTimeAsync(60_000);
  schedule.refreshSoon();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(began).toEqual([0, 61_900]);
});

test('without events there is a refresh at each poll interval', async () => {
  open(100);
  await vi.advanceTimersByTimeAsync(5_000);
  expect(began).toEqual([2_000, 4_100]);
});

test('an event during a refresh is followed by another refresh', async () => {
  open(10);
  void schedule.refreshNow();
  schedule.refreshSoon();
  await vi.advanceTimersByTimeAsync(20);
  expect(began).toEqual([0, 10]);
});

test('a refresh that is requested begins at once, and serves the event that was waiting', async () => {
  open(60);
  void schedule.refreshNow();
  await vi.advanceTimersByTimeAsync(60);
  schedule.refreshSoon();
  const now = schedule.refreshNow();
  expect(began).toEqual([0, 60]);
  await vi.advanceTimersByTimeAsync(60);
  await now;
  await vi.advanceTimersByTimeAsync(1_900);
  expect(began).toEqual([0, 60]);
});

test('a refresh that is requested during another begins as soon as that one finishes', async () => {
  open(100);
  void schedule.refreshNow();
  await vi.advanceTimersByTimeAsync(50);
  const later = [schedule.refreshNow(), schedule.refreshNow()];
  await vi.advanceTimersByTimeAsync(150);
  await Promise.all(later);
  expect(began).toEqual([0, 100]);
});

test('a refresh that fails rejects for its caller, is else reported, and is followed by others', async () => {
  open(-1);
  await expect(schedule.refreshNow()).rejects.toThrow('no agent');
  expect(errors).toEqual([]);
  schedule.refreshSoon();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(began).toEqual([0, 0, 2_000]);
  expect(errors).toHaveLength(2);
});

test('it does not refresh after it is closed', async () => {
  open(100);
  void schedule.refreshNow();
  schedule.close();
  schedule.refreshSoon();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(began).toEqual([0]);
});

test('polls slow down after half a minute without an event, until the next one', async () => {
  open(100);
  const lastPause = () => Number(began.at(-1)) - Number(began.at(-2)) - 100;
  await vi.advanceTimersByTimeAsync(30_000);
  expect(lastPause()).toBe(2_000);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(lastPause()).toBe(10_000);
  schedule.refreshSoon();
  await vi.advanceTimersByTimeAsync(3_000);
  expect(lastPause()).toBe(2_000);
});
