/** Turns the arguments of `npm test` into vitest runs. */

import { join, relative } from 'node:path';
import { bySlowest, estimatedMinutes } from './test-durations.js';
import { filesBelow, workspace } from './test-files.js';
import { BUDGETS, CORE, SAFETY } from './test-tiers.js';

const RECORDING = ['--reporter=default', '--reporter=./tools/workspace/src/test-durations.js'];

/** Splits the engine tests that CI does not run into as few shards as fit their budget. */
export function nightlyShards() {
  const files = ['images', 'packages', 'tools']
    .flatMap((directory) => [...filesBelow(join(workspace, directory))])
    .map((path) => relative(workspace, path))
    .filter((file) => /^\w+\/[^/]+\/tests\/.+\.test\.ts$/.test(file) && ![...CORE, ...SAFETY].includes(file));
  /** @type {string[][]} */
  const shards = [];
  for (const file of files.sort().sort(bySlowest)) {
    const shard = shards.find((each) => estimatedMinutes([...each, file]) <= BUDGETS.shard);
    if (shard) shard.push(file);
    else shards.push([file]);
  }
  return shards;
}

/**
 * A path, a project or a test name selects from all tiers. Tiers are arguments, because a variable would also reach the
 * tests that run vitest themselves.
 *
 * @param {readonly string[]} args
 * @returns {{ duringBuild?: string[], afterBuild: string[] } | { problem: string }}
 */
export function planTestRuns(args) {
  /** @param {string} name */
  const given = (name) => args.findLast((arg) => arg.startsWith(name))?.slice(name.length + 1);
  const shards = nightlyShards();
  const shard = given('--shard');
  const tier = given('--tier') ?? (shard === undefined ? 'core' : 'nightly');
  const nightly = shard === undefined ? shards.flat() : shards[Number(shard) - 1];
  if (!nightly || (shard !== undefined && tier !== 'nightly'))
    return {
      problem: `Only the nightly tier has shards: choose from --shard=1 to --shard=${shards.length}.`,
    };
  const files = new Map(Object.entries({ core: CORE, ci: [...CORE, ...SAFETY], nightly, all: [] })).get(tier);
  if (!files) return { problem: 'Choose a tier with --tier=core, --tier=ci, --tier=nightly or --tier=all.' };

  const options = args.filter((arg) => !/^--(tier|shard|record$)/.test(arg));
  const recording = args.includes('--record') ? RECORDING : [];
  if (options.some((arg) => /^([^-]|--project|--testNamePattern|-t)/.test(arg)))
    return { afterBuild: [...options, ...recording] };
  return {
    ...(tier !== 'nightly' && { duringBuild: ['--project=unit', ...options] }),
    afterBuild: [...files, '--project=!unit', ...options, ...recording],
  };
}
