import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Precheck } from './challenges/precheck.ts';
import { exampleMetadata } from './examples.ts';
import type { HostRecord } from './record.ts';
import * as schedule from './schedule.ts';
import { DAY, HOUR, MINUTE, SECOND } from './time.ts';

const host = 'a.org';
const passed: Precheck = { result: 'passed' };

interface Run {
  readonly result?: (now: number) => Precheck['result'];
  readonly failure?: Partial<schedule.Failure>;
  readonly isForced?: boolean;
  readonly stepMs?: number;
}

/** The times of all attempts for a host that never gets its certificate. */
function attemptsUntil(
  end: number,
  { result, failure, isForced = false, stepMs = MINUTE }: Run = {},
): number[] {
  let record: HostRecord = { host };
  const times: number[] = [];
  for (let now = 0; now <= end; now += stepMs) {
    const precheck = { result: result?.(now) ?? 'passed' };
    if (!schedule.mayOrder(record, { precheck, dueSince: 0, isForced, now })) continue;
    const attempt = schedule.beginAttempt(record.attempt, 'ha', precheck, now);
    const whole = { why: 'no', isTransient: false, retryAfter: undefined, ...failure };
    record = { host, attempt: schedule.failAttempt(record, attempt, whole, now) };
    times.push(now);
  }
  return times;
}

describe('an order', () => {
  it('is retried at growing intervals after a rejection, and then daily', () => {
    const minutes = attemptsUntil(3 * DAY).map((at) => at / MINUTE);
    expect(minutes).toEqual([0, 1, 4, 16, 64, 256, 1024, 1024 + 1440, 1024 + 2880]);
  });

  it('is retried within seconds of a short outage, and every half hour during a long one', () => {
    const times = attemptsUntil(DAY, { failure: { isTransient: true }, stepMs: 5 * SECOND });
    expect(times.slice(0, 4)).toEqual([0, 5 * SECOND, 10 * SECOND, 15 * SECOND]);
    expect(Math.max(...times.slice(1).map((at, index) => at - (times[index] ?? 0)))).toBe(30 * MINUTE);
  });

  it('is placed after a minute even if the precheck fails', () => {
    expect(attemptsUntil(MINUTE, { result: () => 'failed' })).toEqual([MINUTE]);
  });

  it('is placed as soon as the precheck passes', () => {
    const fixedAt = 7 * HOUR;
    const until = (before: Precheck['result']) =>
      attemptsUntil(fixedAt, { result: (now) => (now < fixedAt ? before : 'passed') });
    expect(until('unresolved')).toEqual([fixedAt]);
    expect(until('failed').at(-1)).toBe(fixedAt);
  });

  it('is rejected at most four times an hour, whatever the prechecks and the operator do', () => {
    const results = fc.array(fc.constantFrom('passed', 'failed', 'unresolved'), {
      minLength: 300,
      maxLength: 300,
    });
    fc.assert(
      fc.property(results, fc.boolean(), (each, isForced) => {
        const times = attemptsUntil(299 * MINUTE, {
          result: (now) => each[now / MINUTE] ?? 'passed',
          isForced,
        });
        expect(times.length).toBeGreaterThan(3);
        for (const [index, at] of times.slice(4).entries())
          expect(at - (times[index] ?? 0)).toBeGreaterThanOrEqual(HOUR);
      }),
    );
  });

  it('waits for Retry-After, even if forced', () => {
    expect(attemptsUntil(3 * DAY, { failure: { retryAfter: 3 * DAY }, isForced: true })).toEqual([
      0,
      3 * DAY,
    ]);
  });

  it('is not held up by a clock that was ahead', () => {
    const future = 1000 * DAY;
    const failure = { why: 'no', isTransient: false, retryAfter: future + HOUR };
    const attempt = schedule.failAttempt(
      { host },
      schedule.beginAttempt(undefined, 'ha', passed, future),
      failure,
      future,
    );
    expect(
      schedule.mayOrder({ host, attempt }, { precheck: passed, dueSince: 0, isForced: false, now: DAY }),
    ).toBe(true);
    expect(schedule.beginAttempt(attempt, 'ha', passed, DAY).at).toBeGreaterThan(attempt.at);
  });

  it('is replaced if it stays in progress for days', () => {
    const order = { url: 'u', key: 'k', authority: 'ca', at: 0 };
    const record = { host, attempt: { ...schedule.beginAttempt(undefined, 'ha', passed, 0), order } };
    expect(schedule.resumableOrder(record, 'ca', DAY)).toBe(order);
    expect(schedule.resumableOrder(record, 'ca', 2 * DAY)).toBeUndefined();
    expect(schedule.resumableOrder(record, 'another', 0)).toBeUndefined();
  });
});

it('every peer gets the first turn, however many attempts have failed', () => {
  const peers = ['ha', 'ha2', 'ha3'];
  const firsts = [20, 21, 22].map((count) => {
    const record = { host, attempt: { at: 0, by: 'ha', isRunning: false, begun: [], issued: [], count } };
    return peers.find((peer) => schedule.turnDelay(record, peer, peers, 0) === 0);
  });
  expect(firsts.sort()).toEqual(peers);
});

describe('a renewal', () => {
  it.each([
    [90, 60],
    [45, 30],
    [6, 3],
    [1, 0.5],
  ])('of a certificate for %i days is due after %d', (days, due) => {
    expect(schedule.renewalTime(exampleMetadata({ expiresAt: days * DAY }), undefined)).toBe(due * DAY);
  });

  it("follows the CA's suggestion, unless that is too late or refers to an earlier certificate", () => {
    const renewal = { at: 1, renewAt: 7, askAgainAt: 0 };
    expect(schedule.renewalTime(exampleMetadata(), renewal)).toBe(7);
    expect(schedule.renewalTime(exampleMetadata(), { ...renewal, renewAt: 91 * DAY })).toBe(67.5 * DAY);
    expect(schedule.renewalTime(exampleMetadata({ at: 2 }), renewal)).toBe(60 * DAY);
  });

  it("is within the CA's window", () => {
    fc.assert(
      fc.property(fc.string(), (pem) => {
        const at = schedule.pickRenewalTime({ start: 1000, end: 2000, retryAfter: undefined }, pem);
        expect(at >= 1000 && at <= 2000).toBe(true);
      }),
    );
  });

  it('window is checked at least twice a day and at most hourly', () => {
    const checks = [undefined, 5, 30 * DAY].map((retryAfter) => schedule.nextWindowCheck(retryAfter, 0));
    expect(checks).toEqual([6 * HOUR, HOUR, 12 * HOUR]);
  });
});
