import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import { foundContainer } from '../model/test-containers.ts';
import { describeProblem } from './overview/problem.ts';

it('a job whose handler hangs is overdue, although its last status has no problem', async () => {
  const schedule = {
    cron: '@daily',
    timezone: 'UTC',
    isPaused: false,
    isRequested: false,
    nextAt: Date.UTC(2020),
    runs: [],
  };
  const node = { node: 'report1', boot: '0', role: 'app', phase: 'running', members: [] } as const;
  expect(
    await describeProblem({} as Engine, foundContainer('report1'), { ...node, roleStatus: { schedule } }),
  ).toBe('it is overdue: a run should have started at 2020-01-01 00:00:00 UTC');
});
