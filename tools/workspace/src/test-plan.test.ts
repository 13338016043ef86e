import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { DURATIONS, estimatedMinutes, slowFirst } from './test-durations.js';
import { workspace } from './test-files.js';
import { nightlyShards, planTestRuns } from './test-plan.js';
import { BUDGETS, CORE, EXCLUSIVE, SAFETY } from './test-tiers.js';

async function engineFiles(...args: string[]): Promise<string[]> {
  const { afterBuild } = planTestRuns(args) as { afterBuild: string[] };
  const vitest = join(workspace, 'node_modules/.bin/vitest');
  const { stdout } = await promisify(execFile)(vitest, ['list', ...afterBuild, '--filesOnly'], {
    cwd: workspace,
  });
  return stdout
    .split('\n')
    .filter((line) => line.endsWith('.test.ts'))
    .sort();
}

it('lists only files that exist', () => {
  const listed = [...CORE, ...SAFETY, ...EXCLUSIVE, ...Object.keys(DURATIONS)];
  expect(listed.filter((file) => !existsSync(join(workspace, file)))).toEqual([]);
});

it('runs each engine test either in CI or in one shard', async () => {
  const all = await engineFiles('--tier=all');
  expect([...(await engineFiles('--tier=ci')), ...(await engineFiles('--tier=nightly'))].sort()).toEqual(all);
  const files = new Set(all.map((line) => line.split(' ').at(-1)));
  expect([...CORE, ...SAFETY, ...nightlyShards().flat()].sort()).toEqual([...files].sort());
});

it('keeps each tier within its budget, by the recorded durations', () => {
  expect(estimatedMinutes(CORE)).toBeLessThanOrEqual(BUDGETS.core);
  expect(estimatedMinutes([...CORE, ...SAFETY])).toBeLessThanOrEqual(BUDGETS.ci);
  expect(Math.max(...nightlyShards().map(estimatedMinutes))).toBeLessThanOrEqual(BUDGETS.shard);
});

it('runs the unit tests in every tier but the nightly one', () => {
  expect(planTestRuns(['--bail=1'])).toHaveProperty('duringBuild', ['--project=unit', '--bail=1']);
  expect(planTestRuns(['--tier=ci'])).toHaveProperty('duringBuild');
  expect(planTestRuns(['--shard=2'])).toEqual({
    afterBuild: [...(nightlyShards()[1] ?? []), '--project=!unit'],
  });
});

it.each(['tools/e2e', '--project=haproxy', '-t drain'])('selects %s from all tiers', (line) => {
  const args = line.split(' ');
  expect(planTestRuns(args)).toEqual({ afterBuild: args });
  expect(planTestRuns(['--tier=nightly', ...args])).toEqual({ afterBuild: args });
});

it.each(['--tier=slow', '--tier', '--shard=0', '--shard=999', '--tier=ci --shard=1'])(
  'rejects %s',
  (line) => {
    expect(planTestRuns(line.split(' '))).toHaveProperty('problem');
  },
);

it('starts slow files first', () => {
  const files = Object.entries(DURATIONS).map(([path, seconds]) => ({
    moduleId: join(workspace, path),
    seconds,
  }));
  expect(slowFirst(files).map(({ seconds }) => seconds)).toEqual(
    Object.values(DURATIONS).sort((a, b) => b - a),
  );
});
