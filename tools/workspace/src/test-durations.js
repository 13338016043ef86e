/** How long each engine test file takes, in seconds, alongside others on two cores. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { workspace } from './test-files.js';
import { EXCLUSIVE, WORKERS } from './test-tiers.js';

const FILE = join(workspace, 'tools/workspace/test-durations.json');
const UNRECORDED_SECONDS = 300;

/** @type {Readonly<Record<string, number>>} */
export const DURATIONS = JSON.parse(readFileSync(FILE, 'utf8'));

/** @param {string} file */
const secondsOf = (file) => DURATIONS[file] ?? UNRECORDED_SECONDS;

/** @type {(one: string, other: string) => number} */
export const bySlowest = (one, other) => secondsOf(other) - secondsOf(one);

/**
 * Starts slow files first, so that no worker is left to finish one alone.
 *
 * @template {{ moduleId: string }} File
 * @param {readonly File[]} files
 */
export function slowFirst(files) {
  return files.toSorted((a, b) =>
    bySlowest(relative(workspace, a.moduleId), relative(workspace, b.moduleId)),
  );
}

/** @param {readonly string[]} files */
export function estimatedMinutes(files) {
  const workers = Array(WORKERS).fill(0);
  let alone = 0;
  for (const file of files.toSorted(bySlowest)) {
    if (EXCLUSIVE.includes(file)) alone += secondsOf(file);
    else workers[workers.indexOf(Math.min(...workers))] += secondsOf(file);
  }
  return (alone + Math.max(...workers)) / 60;
}

/** The vitest reporter behind `--record`. A contract test counts once for each image that runs it. */
export default class DurationRecorder {
  /** @param {readonly import('vitest/node').TestModule[]} modules */
  onTestRunEnd(modules) {
    /** @type {Record<string, number>} */
    const measured = {};
    for (const module of modules.filter(
      (each) => each.project.name !== 'unit' && each.state() === 'passed',
    )) {
      const file = module.relativeModuleId;
      measured[file] = (measured[file] ?? 0) + Math.ceil(module.diagnostic().duration / 1000);
    }
    const entries = Object.entries({ ...DURATIONS, ...measured }).filter(([file]) =>
      existsSync(join(workspace, file)),
    );
    writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(entries.sort()), undefined, 2)}\n`);
  }
}
