import type { ServiceStatus } from '@rollcall/supervision';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { staysUp } from './stays-up.ts';

const NOW = Date.UTC(2030);
const HOUR_MS = 3_600_000;
const { signal } = new AbortController();
const up = (pid: number, ageMs = 0): Partial<ServiceStatus> => ({ up: true, pid, since: NOW - ageMs });

beforeEach(() => void vi.spyOn(Date, 'now').mockReturnValue(NOW));
afterEach(() => void vi.restoreAllMocks());

/** Whether an app stays up that has these statuses, one after the other. */
function check(...statuses: Partial<ServiceStatus>[]) {
  const status = async (name: string) => ({ name, ...statuses.shift() }) as ServiceStatus;
  return staysUp({ status }, ['app'], signal, 10);
}

const notUp = { passed: false, refused: true, problem: 'app keeps exiting' };

it('passes an app that has run for a while, also when the clock was set back meanwhile', async () => {
  expect(await check(up(1, HOUR_MS))).toEqual({ passed: true });
  expect(await check(up(1, -HOUR_MS))).toEqual({ passed: true });
});

it('waits for one that has just started', async () => {
  expect(await check(up(1), up(1))).toEqual({ passed: true });
  expect(await check(up(1), up(2))).toEqual(notUp);
  expect(await check(up(1), { up: false })).toEqual(notUp);
});

it('fails if the app is down or s6 does not respond', async () => {
  expect(await check({ up: false })).toEqual(notUp);
  const status = () => Promise.reject(new Error('no s6'));
  expect(await staysUp({ status }, ['app'], signal)).toMatchObject({ passed: false, problem: 'no s6' });
});
