import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { workspace } from './test-files.js';
import { CORE, planTestRuns, SLOW, slowFirst } from './test-tiers.js';

async function engineFiles(...args: string[]): Promise<string[]> {
  const { afterBuild } = planTestRuns(args) ?? expect.unreachable();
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
  expect([...CORE, ...SLOW].filter((file) => !existsSync(join(workspace, file)))).toEqual([]);
});

it('runs each engine test in exactly one tier', async () => {
  const core = await engineFiles();
  expect(new Set(core.map((line) => line.split(' ').at(-1)))).toEqual(new Set(CORE));
  expect([...core, ...(await engineFiles('--tier=extended'))].sort()).toEqual(
    await engineFiles('--tier=all'),
  );
});

it('runs the unit tests in the core tier', () => {
  expect(planTestRuns(['--bail=1'])?.duringBuild).toEqual(['--project=unit', '--bail=1']);
  expect(planTestRuns(['--tier=all'])).toHaveProperty('duringBuild');
  expect(planTestRuns(['--tier=extended'])).not.toHaveProperty('duringBuild');
});

it.each(['tools/e2e', '--project=long', '-t drain'])('selects %s from all tiers', (line) => {
  const args = line.split(' ');
  expect(planTestRuns(args)).toEqual({ afterBuild: args });
  expect(planTestRuns(['--tier=extended', ...args])).toEqual({ afterBuild: args });
});

it.each(['--tier=slow', '--tier'])('rejects %s', (arg) => {
  expect(planTestRuns([arg])).toBeUndefined();
});

it('starts slow files first, and keeps the order of the others', () => {
  const files = ['b', SLOW[1], 'a', SLOW[0]].map((path) => ({ moduleId: `/clone/${path}` }));
  expect(slowFirst(files)).toEqual([3, 1, 0, 2].map((index) => files[index]));
});
