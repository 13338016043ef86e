/**
 * `npm start`, `npm test` and the tools that need the images, such as `npm run churn`. A fresh clone has only Node and
 * npm, so this is plain JavaScript that imports packages only after it has installed them.
 */

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from './child.js';
import { canInstallEngineOn, engineProblem } from './engine-check.js';
import { isInstalled, isNodeNewEnough } from './preconditions.js';
import { readSummary } from './summary.js';
import { planTestRuns } from './test-plan.js';

const workspace = fileURLToPath(new URL('../../..', import.meta.url));
/** Written by the reporter `Summary`, printed at the end of `npm test`. */
const summary = join(workspace, '.rollcall', 'test-summary');
const programs = join(workspace, 'node_modules', '.bin');
const nx = join(programs, 'nx');
const vitest = join(programs, 'vitest');
const tsc = join(programs, 'tsc');
// Nx' full-screen view hides earlier output.
const env = { ...process.env, NX_TUI: 'false' };

/** An error that makes the command exit with this code. */
class Stopped extends Error {
  /**
   * @param {string} message
   * @param {number} exitCode
   */
  constructor(message, exitCode) {
    super(message);
    this.exitCode = exitCode;
  }
}

async function start() {
  await install();
  const images = ['haproxy', 'webapp', 'sidecar', 'backup', 'monitor'].map((name) => `images/${name}`);
  const withEngine = await build(['packages/*', ...images]);
  return await run(process.execPath, ['packages/cli/bin/rollcall.js', 'up', ...options], {
    cwd: workspace,
    env: withEngine,
  });
}

async function test() {
  await rm(summary, { force: true });
  if ('problem' in testPlan) throw new Stopped(testPlan.problem, 2);
  await install();
  // The image builds mostly wait, so the work that needs no image runs alongside them.
  const steps = /** @type {const} */ ([compileAndTestUnits(testPlan.duringBuild), build()]);
  await Promise.allSettled(steps);
  const [unitExitCode, withEngine] = await Promise.all(steps);
  const exitCode = await testStep(vitest, ['run', ...testPlan.afterBuild], withEngine);
  console.log(await readSummary(summary, testRuns));
  return unitExitCode || exitCode;
}

/**
 * @param {readonly string[] | undefined} args for vitest; without them, this only compiles
 * @returns the exit code of the unit tests
 */
async function compileAndTestUnits(args) {
  // Packages are packed with their declarations. A type error is printed, and the tests still run.
  await testStep(tsc, ['--build'], env);
  return args ? await testStep(vitest, ['run', ...args], env) : 0;
}

/**
 * @param {string} command
 * @param {readonly string[]} args
 * @param {NodeJS.ProcessEnv} env
 */
async function testStep(command, args, env) {
  const exitCode = await run(command, args, { cwd: workspace, env });
  if (exitCode > 128) throw new Stopped('The tests were interrupted.', exitCode);
  return exitCode;
}

/**
 * A command that runs a tool which needs the images.
 *
 * @param {string} name
 */
const tool = (name) => async () => {
  await install();
  const withEngine = await build();
  return await run(process.execPath, [`tools/${name}/dist/main.js`, ...options], {
    cwd: workspace,
    env: withEngine,
  });
};

/** Checks Node and the engine, and installs the dependencies if they are missing or out of date. */
async function install() {
  const { engines } = JSON.parse(await readFile(join(workspace, 'package.json'), 'utf8'));
  if (!isNodeNewEnough(process.versions.node, engines.node)) {
    throw new Stopped(`Rollcall needs Node ${engines.node}, but this is ${process.versions.node}.`, 1);
  }
  const { platform } = process;
  const canInstallEngine = canInstallEngineOn({
    platform,
    uid: process.getuid?.(),
    path: process.env['PATH'],
  });
  const problem = await engineProblem({ workspace, env, canInstallEngine });
  if (problem !== undefined) throw new Stopped(problem, 1);
  if (!(await isInstalled(workspace))) await step('npm ci', 'npm', ['ci']);
}

/**
 * Builds whatever is missing or out of date.
 *
 * @param {readonly string[]} [projects] by name or directory, with their dependencies; default: all
 * @returns {Promise<NodeJS.ProcessEnv>} an environment with the engine that has the images
 */
async function build(projects = ['*']) {
  await step('The build', nx, ['run-many', '-t', 'build', '-p', projects.join(), '--outputStyle=stream']);
  // The import is dynamic, because the package is not available until it is installed and built.
  const { connectEngine } = await import('@rollcall/engine');
  const { variables } = await connectEngine({ workspace });
  return { ...env, ...variables };
}

/**
 * @param {string} what
 * @param {string} command
 * @param {readonly string[]} args
 */
async function step(what, command, args) {
  const exitCode = await run(command, args, { cwd: workspace, env });
  if (exitCode !== 0) throw new Stopped(`${what} failed: see above.`, exitCode);
}

const [name = '', ...options] = process.argv.slice(2);
const testPlan = planTestRuns(options);
const testRuns = 'duringBuild' in testPlan ? 2 : 1;
const tools = Object.fromEntries(['churn', 'lab', 'bench', 'upgrade'].map((name) => [name, tool(name)]));
const commands = { start, test, ...tools };
try {
  process.exitCode = await commands[/** @type {keyof typeof commands} */ (name)]();
} catch (error) {
  const { message, exitCode = 1, code = undefined } = /** @type {Stopped & { code?: string }} */ (error);
  console.error(error instanceof Stopped || code ? message : error);
  const interrupted = exitCode > 128;
  if (name === 'test' && !interrupted) console.log(await readSummary(summary, testRuns));
  process.exitCode = exitCode;
}
