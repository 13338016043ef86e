import { expect, it } from 'vitest';
import type { Run } from './state.ts';
import { scheduleProblems } from './status.ts';

const MINUTE = 60_000;
const NOW = 100 * MINUTE;
const run = (outcome: Run['outcome'], more: Partial<Run> = {}): Run => ({
  number: 1,
  isRequested: false,
  startedAt: 0,
  deadline: NOW,
  outcome,
  ...more,
});

it.each([
  ['a run that is slightly late', [], NOW - 4 * MINUTE, []],
  ['a scheduler that starts nothing', [run('succeeded')], NOW - 6 * MINUTE, ['overdue']],
  ['a long run that delays the next', [run('running')], MINUTE, []],
  ['a long run that has just finished', [run('succeeded', { endedAt: NOW })], MINUTE, []],
  ['a run that outlasts its timeout', [run('running', { deadline: MINUTE })], NOW, ['overdue']],
  ['a failure, while the next run is in progress', [run('running'), run('timed out')], NOW, ['failed']],
  ['a success after a failure', [run('succeeded'), run('failed')], NOW, []],
])('judges %s', (_, runs, nextAt, kinds) => {
  expect(scheduleProblems({ runs, nextAt }, NOW).map(({ kind }) => kind)).toEqual(kinds);
});

it('resolves a failure with a later success outside the scheduler', () => {
  const runs = [run('failed', { startedAt: MINUTE })];
  expect(scheduleProblems({ runs }, NOW, MINUTE - 1)).toHaveLength(1);
  expect(scheduleProblems({ runs }, NOW, MINUTE + 1)).toEqual([]);
});
