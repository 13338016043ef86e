import { appendFile, mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { failureText } from './failure-text.js';

/** @typedef {{ failures: string[], passed: number, skipped: number }} Result */

/** A vitest reporter that appends the result of its run to a file. Errors outside of tests count as failed. */
export class Summary {
  /** @param {string} file */
  constructor(file) {
    this.file = file;
  }

  /**
   * @param {readonly import('vitest/node').TestModule[]} modules
   * @param {readonly import('vitest/node').SerializedError[]} unhandledErrors
   */
  async onTestRunEnd(modules, unhandledErrors) {
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const failures = [
      ...modules.flatMap(failuresIn),
      ...(unhandledErrors.length > 0 ? [failureText('outside of all tests', unhandledErrors)] : []),
    ];
    /** @param {string} state */
    const count = (state) => tests.filter((test) => test.result().state === state).length;
    /** @type {Result} */
    const result = { failures, passed: count('passed'), skipped: count('skipped') };
    await mkdir(dirname(this.file), { recursive: true });
    await appendFile(this.file, `${JSON.stringify(result)}\n`);
  }
}

/**
 * Returns the end of `npm test`: a few lines for each failure, then the number of tests.
 *
 * @param {string} file
 * @param {number} runs how many runs should have written their result; if one has not, that is a failure
 */
export async function readSummary(file, runs) {
  const lines = (await readFile(file, 'utf8').catch(() => '')).split('\n').filter(Boolean);
  /** @type {Result[]} */
  const results = lines.map((line) => JSON.parse(line));
  const failures = results.flatMap((result) => result.failures);
  if (results.length < runs) failures.push('The tests did not finish: see above.');
  /** @param {'passed' | 'skipped'} state */
  const count = (state) => results.reduce((sum, result) => sum + result[state], 0);
  const skipped = count('skipped') > 0 ? `, ${count('skipped')} skipped` : '';
  return [...failures, `${count('passed')} passed, ${failures.length} failed${skipped}`].join('\n');
}

/**
 * @param {import('vitest/node').TestModule} module
 * @returns {string[]}
 */
function failuresIn(module) {
  const where = `${module.project.name} ${module.relativeModuleId}`;
  const hooks = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
  return [
    ...hooks.map((suite) => failureText(`${where} outside of its tests`, suite.errors())),
    ...[...module.children.allTests('failed')].map((test) =>
      failureText(`${where}: ${test.fullName}`, test.result().errors ?? []),
    ),
  ];
}
