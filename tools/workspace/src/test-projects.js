import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { dependenciesIn, lineage } from './lineage.js';
import { EXCLUSIVE, WORKERS } from './test-tiers.js';

/**
 * The groups run one after the other, each with as many files at once as suit two cores. More would not be faster:
 * load generators, health checks and polling cost CPU time for as long as a test takes.
 */
const GROUPS = {
  /** These only compute. */
  unit: { maxWorkers: 2, sequence: { groupOrder: 0 } },
  engine: { maxWorkers: WORKERS, sequence: { groupOrder: 1 }, exclude: ['**/node_modules/**', ...EXCLUSIVE] },
  exclusive: { maxWorkers: 1, sequence: { groupOrder: 2 } },
};

/**
 * The projects of vitest: `unit` needs no build, `engine` needs the images, and each image has its own. An
 * image also runs the contract tests of its ancestors, which get the image under test and the files with its promises.
 *
 * @param {string} workspace
 * @returns {import('vitest/config').TestProjectInlineConfiguration[]}
 */
export function testProjects(workspace) {
  const images = readdirSync(join(workspace, 'images')).filter((name) =>
    existsSync(join(workspace, 'images', name, 'tests')),
  );
  return [
    project('unit', 'unit', {
      include: ['{packages,tools}/*/src/**/*.test.ts'],
      setupFiles: join(workspace, 'tools/workspace/src/fresh-modules.js'),
    }),
    project('engine', 'engine', { include: ['{packages,tools}/*/tests/**/*.test.ts'] }),
    project('exclusive', 'exclusive', { include: EXCLUSIVE }),
    ...images.map((name) => {
      const family = lineage(`images/${name}`, dependenciesIn(workspace));
      const include = [
        `images/${name}/tests/**/*.test.ts`,
        ...family.map((root) => `${root}/tests/contract/*.test.ts`),
      ];
      const promises = family.map((root) => join(workspace, root, 'tests/promises.ts')).filter(existsSync);
      return project(name, 'engine', { include, provide: { image: `rollcall/${name}`, promises } });
    }),
  ];
}

/**
 * @param {string} name
 * @param {keyof typeof GROUPS} group
 * @param {import('vitest/node').ProjectConfig} options
 * @returns {import('vitest/config').TestProjectInlineConfiguration}
 */
function project(name, group, options) {
  return { extends: true, test: { name, ...GROUPS[group], ...options } };
}
