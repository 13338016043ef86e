import { expect, it } from 'vitest';
import { CrashLoopDetector } from './crash-loop.ts';

const LOOP = 'app is in a crash loop';

/** @param changes such as `up@0 down@1.5`, in seconds */
function after(changes: string, name = 'app'): CrashLoopDetector {
  const detector = new CrashLoopDetector(['app']);
  for (const [state, at] of changes.split(' ').map((change) => change.split('@'))) {
    detector.observe([{ name, up: state === 'up', since: Number(at) * 1000 }]);
  }
  return detector;
}

it.each([
  ['has not started yet', 'down@0', 0, undefined],
  ['is down after an exit', 'up@0 down@100', 100, 'app has exited'],
  ['was restarted twice', 'down@0 up@0 up@3 down@6 up@6', 6, undefined],
  ['was restarted three times', 'up@0 up@3 up@6 up@9', 14, LOOP],
  ['has run twice as long as before', 'up@0 up@3 up@6 up@9', 15, undefined],
  ['crashes again after it seemed to recover', 'up@0 up@3 up@6 up@9 up@16', 29, LOOP],
  ['is backing off', 'up@0 up@3 up@6 down@9', 80, LOOP],
  ['exited at once until just now', 'down@0 down@1 down@2 down@3 up@4', 5, LOOP],
  ['exited at once until 2 s ago', 'down@0 down@1 down@2 down@3 up@4', 6, undefined],
  ['has run for 30 s', 'up@0 up@25 up@50 up@75', 105, undefined],
  ['crashes rarely', 'up@0 up@60 up@120 up@180', 180, undefined],
  ['crashes once, long after a loop', 'up@0 up@3 up@6 up@9 up@100', 100, undefined],
])('an app that %s', (_what, changes, now, problem) => {
  expect(after(changes).failure(now * 1000)?.problem).toBe(problem);
});

it("ignores the node's own services", () => {
  expect(after('up@0 up@1 up@2 down@3', 'serf').failure(3_000)).toBeUndefined();
});

it('forgets exits on a reset', () => {
  const detector = after('up@0 up@1 up@2 down@3');
  detector.reset();
  expect(detector.failure(3_000)).toBeUndefined();
});
