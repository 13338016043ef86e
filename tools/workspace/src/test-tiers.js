/** Which engine tests run when. A file that is in neither `CORE` nor `SAFETY` runs nightly. */

/** Whole journeys, which `npm test` runs after the unit tests. */
export const CORE = testFiles({
  'images/base': ['membership'],
  'images/haproxy': ['acme', 'traffic'],
  'images/static': ['pages'],
  'packages/cli': ['https', 'wrap'],
  'tools/distribution': ['getting-started', 'restore', 'ssh'],
  'tools/e2e': ['drain'],
});

/** CI adds the tests of data loss and of guards. */
export const SAFETY = testFiles({
  'images/backup': ['difficult-dumps', 'program', 'verification'],
  'images/base': ['gossip-key'],
  'images/haproxy': ['forward-auth', 'guard-combinations', 'guards'],
  'packages/cli': ['data'],
  'tools/distribution': [
    'differential-process',
    'outcome',
    'protection',
    'prune-records',
    'recovery',
    'restore-tests',
    'routes-after-deploy',
    'secrets',
    'unmounted-data',
  ],
  'tools/simulator': ['engine-contract'],
});

/** These run one at a time, because they measure time, saturate the machine, or replace the engine's images. */
export const EXCLUSIVE = testFiles({
  'images/haproxy': ['blocked-app-timing', 'overload'],
  'tools/bench': ['quick'],
  'tools/distribution': [
    'crowded-server',
    'reproducible',
    'several-apps',
    'swarm-faults',
    'swarm-growth',
    'swarm-rollouts',
    'unequal-apps',
  ],
  'tools/lab': ['lab'],
});

/** How many other engine tests run at once. They often wait for gossip, health checks and downloads. */
export const WORKERS = 3;

/** The minutes that the engine tests may take on two cores. The build and the unit tests come on top. */
export const BUDGETS = { core: 8, ci: 22, shard: 25 };

/** @param {Record<string, string[]>} namesByProject */
function testFiles(namesByProject) {
  return Object.entries(namesByProject).flatMap(([project, names]) =>
    names.map((name) => `${project}/tests/${name}.test.ts`),
  );
}
