import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { dependenciesIn, lineage } from './lineage.js';

/**
 * How many test files of each group run at once, chosen for two cores. Unit tests only compute. Tests on the engine
 * also wait for gossip, health checks and downloads, so two more files use the idle time. Still more would only slow the
 * nodes down, until they miss each other's probes.
 */
const WORKERS = /** @type {const} */ ([2, 4]);

/**
 * The projects of vitest: `unit` needs no build, `engine` needs the images, and each image has its own. An image also
 * runs the contract tests of its ancestors, which get the image under test and the files with its promises. `long`
 * takes too long for CI, and runs only on request.
 *
 * @param {string} workspace
 * @returns {import('vitest/config').TestProjectInlineConfiguration[]}
 */
export function testProjects(workspace) {
  const images = readdirSync(join(workspace, 'images')).filter((name) =>
    existsSync(join(workspace, 'images', name, 'tests')),
  );
  return [
    project('unit', 0, ['{packages,tools}/*/src/**/*.test.ts']),
    project('engine', 1, ['{packages,tools}/*/tests/**/*.test.ts']),
    ...(process.argv.includes('--project=long') ? [project('long', 1, ['tools/*/tests/*.long.ts'])] : []),
    ...images.map((name) => {
      const family = lineage(`images/${name}`, dependenciesIn(workspace));
      const include = [
        `images/${name}/tests/**/*.test.ts`,
        ...family.map((root) => `${root}/tests/contract/*.test.ts`),
      ];
      const promises = family.map((root) => join(workspace, root, 'tests/promises.ts')).filter(existsSync);
      return project(name, 1, include, { image: `rollcall/${name}`, promises });
    }),
  ];
}

/**
 * @param {string} name
 * @param {0 | 1} groupOrder projects with the same one run at the same time
 * @param {string[]} include
 * @param {{ image: string, promises: string[] }} [provide]
 * @returns {import('vitest/config').TestProjectInlineConfiguration}
 */
function project(name, groupOrder, include, provide) {
  const maxWorkers = WORKERS[groupOrder];
  return {
    extends: true,
    test: { name, include, maxWorkers, sequence: { groupOrder }, ...(provide && { provide }) },
  };
}
