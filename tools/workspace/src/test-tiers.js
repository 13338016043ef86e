/**
 * The engine tests that `npm test` runs after the unit tests: one real run of each capability. Every other engine test
 * is in the extended tier, which covers faults, variants and packaging.
 */
export const CORE = testFiles({
  'images/base': ['contract/files', 'contract/labels', 'contract/services', 'log-shipping', 'membership'],
  'images/haproxy': ['acme', 'forward-auth', 'observing', 'services', 'settings', 'traffic'],
  'images/static': ['pages'],
  'images/webapp': ['demo'],
  'packages/cli': [
    'add',
    'cli',
    'data',
    'https',
    'one-off',
    'render',
    'rollback',
    'service-names',
    'upgrade',
    'wrap',
  ],
  'tools/distribution': [
    'app-file',
    'compose-deploy',
    'getting-started',
    'notifications',
    'restore',
    'ssh',
    'swarm-deploy',
  ],
  'tools/e2e': ['drain', 'membership-changes'],
  'tools/simulator': ['engine-contract'],
});

/** These take minutes. They start first, so that no worker is left to finish one alone. */
export const SLOW = testFiles({
  'tools/distribution': [
    'app-file',
    'swarm-deploy',
    'getting-started',
    'compose-deploy',
    'differential',
    'protection',
  ],
  'packages/cli': ['cli', 'rollback', 'upgrade', 'port-holders', 'long-jobs'],
  'tools/churn': ['churn'],
});

/** Tiers are arguments, because a variable would also reach the tests that run vitest themselves. */
const TIERS = new Map([
  ['core', CORE],
  ['extended', CORE.map((file) => `--exclude=${file}`)],
  ['all', []],
]);

/**
 * Turns the arguments of `npm test` into those of its vitest runs. A path, a project or a test name selects from all
 * tiers.
 *
 * @param {readonly string[]} args
 * @returns {{ duringBuild?: string[], afterBuild: string[] } | undefined} undefined if the tier does not exist
 */
export function planTestRuns(args) {
  const tier = args.findLast((arg) => arg.startsWith('--tier'))?.slice('--tier='.length) ?? 'core';
  const files = TIERS.get(tier);
  if (!files) return undefined;
  const options = args.filter((arg) => !arg.startsWith('--tier'));
  if (options.some((arg) => /^([^-]|--project|--testNamePattern|-t)/.test(arg)))
    return { afterBuild: options };
  return {
    ...(tier !== 'extended' && { duringBuild: ['--project=unit', ...options] }),
    afterBuild: [...files, '--project=!unit', ...options],
  };
}

/**
 * @template {{ moduleId: string }} File
 * @param {readonly File[]} files
 */
export function slowFirst(files) {
  const slow = SLOW.flatMap((path) => files.filter(({ moduleId }) => moduleId.endsWith(path)));
  return [...new Set([...slow, ...files])];
}

/** @param {Record<string, string[]>} namesByProject */
function testFiles(namesByProject) {
  return Object.entries(namesByProject).flatMap(([project, names]) =>
    names.map((name) => `${project}/tests/${name}.test.ts`),
  );
}
