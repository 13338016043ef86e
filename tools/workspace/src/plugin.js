import { dependenciesIn } from './lineage.js';
import { inferProjects } from './targets.js';

/**
 * The workspace's Nx plugin: infers the targets of a project from its files, by the rules in targets.js.
 *
 * @type {import('nx/src/devkit-exports.js').CreateNodesV2}
 */
export const createNodesV2 = [
  '*/*/{Dockerfile,bin/rollcall.js,src/index.ts,src/**/*.test.ts,tests/**/*.test.ts}',
  (files, _, { workspaceRoot }) =>
    [...inferProjects(files, dependenciesIn(workspaceRoot))].map(([root, { from, targets }]) => [
      from,
      { projects: { [root]: { root, targets } } },
    ]),
];
