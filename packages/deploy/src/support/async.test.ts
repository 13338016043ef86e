import { describe, expect, it } from 'vitest';
import { type Clock, poll, systemClock, within } from './async.ts';

function instantClock(): Clock {
  let now = 0;
  return {
    now: () => now,
    sleep: async (ms) => {
      now += ms;
    },
  };
}

describe('poll', () => {
  it('returns the first result, even if it is 0', async () => {
    const clock = instantClock();
    const results = [undefined, false, 0, 1];
    expect(await poll({ clock }, { everyMs: 10 }, async () => results.shift())).toBe(0);
    expect(clock.now()).toBe(20);
  });

  it('checks once more when the time is over', async () => {
    const clock = instantClock();
    const times: number[] = [];
    const check = async () => void times.push(clock.now());
    expect(await poll({ clock }, { everyMs: 10, timeoutMs: 15 }, check)).toBeUndefined();
    expect(times).toEqual([0, 10, 20]);
  });

  it('passes the duration of a check to its pace', async () => {
    const clock = instantClock();
    await poll({ clock }, { everyMs: (ms) => 2 * ms, timeoutMs: 10 }, () => clock.sleep(7));
    expect(clock.now()).toBe(7 + 14 + 7);
  });

  it('stops when the signal aborts', async () => {
    const waiting = { clock: systemClock, signal: AbortSignal.abort() };
    await expect(poll(waiting, { everyMs: 60_000 }, async () => false)).rejects.toThrow('aborted');
  });
});

it('limits the wait for a promise', async () => {
  expect(await within(systemClock, 60_000, Promise.resolve('done'))).toBe('done');
  expect(await within(systemClock, 1, new Promise(() => undefined))).toBeUndefined();
});
