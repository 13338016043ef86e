import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CheckResult } from './check.ts';
import { afterCheck, nextCheckMs, notReadyYet, type Readiness } from './readiness.ts';

const passed: CheckResult = { passed: true };
const slow: CheckResult = { passed: false, problem: 'no response', refused: false };
const refused: CheckResult = { passed: false, problem: 'connection refused', refused: true };

/** The readiness after one check each second, the first at 1,000. */
function after(...results: CheckResult[]): Readiness {
  return results.reduce(
    (before, result, index) => afterCheck(before, result, (index + 1) * 1_000),
    notReadyYet(0),
  );
}

describe('an app', () => {
  it.each<[string, CheckResult[], { ready: boolean; since: number }]>([
    ['is not ready before its first check', [], { ready: false, since: 0 }],
    ['is ready with the first check that passes', [refused, slow, passed], { ready: true, since: 3_000 }],
    ['stays ready when one check fails', [passed, slow], { ready: true, since: 1_000 }],
    [
      'stays ready when failures are not in a row',
      [passed, slow, passed, slow],
      { ready: true, since: 1_000 },
    ],
    ['is not ready after two failures in a row', [passed, slow, slow], { ready: false, since: 3_000 }],
    ['is not ready when a connection is refused', [passed, refused], { ready: false, since: 2_000 }],
    [
      'is ready again with one check that passes',
      [passed, refused, slow, passed],
      { ready: true, since: 4_000 },
    ],
  ])('%s', (_, results, expected) => {
    expect(after(...results)).toMatchObject(expected);
  });

  it('has the problem of its last check until one passes', () => {
    expect(after(refused, slow).lastProblem).toBe('no response');
    expect(after(slow, passed).lastProblem).toBeUndefined();
  });
});

describe('the next check', () => {
  it.each<[string, Readiness, number, number]>([
    ['of an app that has just started comes soon', after(), 2_000, 25],
    ['of an app that takes long to start comes later', after(), 20_000, 100],
    ['of an app that never starts comes four times a second', after(), 3_600_000, 250],
    ['of a ready app comes every two seconds', after(passed), 60_000, 2_000],
    ['of a ready app that failed once comes soon', after(passed, slow), 60_000, 100],
    ['of an app that ended comes soon', after(passed, refused), 2_000, 25],
  ])('%s', (_, readiness, now, ms) => {
    expect(nextCheckMs(readiness, { now, isMachineBusy: false })).toBe(ms);
  });

  it('of a ready app comes less often on a busy machine, until it fails', () => {
    const at = { now: 60_000, isMachineBusy: true };
    expect(nextCheckMs(after(passed), at)).toBe(10_000);
    expect(nextCheckMs(after(passed, slow), at)).toBe(100);
  });

  it('comes within 25 ms to 10 s, also when the clock jumps', () => {
    const instant = fc.integer({ min: 0, max: 4_102_444_800_000 });
    fc.assert(
      fc.property(
        ...[fc.boolean(), instant, fc.nat(5), instant, fc.boolean()],
        (ready, since, failures, now, isMachineBusy) => {
          const ms = nextCheckMs({ ready, since, failures }, { now, isMachineBusy });
          return ms >= 25 && ms <= 10_000;
        },
      ),
    );
  });
});
