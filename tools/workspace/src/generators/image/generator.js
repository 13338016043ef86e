import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { generateFiles, installPackagesTask, readJson, updateJson } from '@nx/devkit';
import { checkOptions } from './options.js';

const FILES = join(dirname(fileURLToPath(import.meta.url)), 'files');

/**
 * Generates a new type of node: `images/NAME` and `packages/NAME-handler`, which build, pass their tests and join a
 * cluster unchanged. Also adds them to tsconfig.json.
 *
 * @param {import('@nx/devkit').Tree} tree
 * @param {import('./options.js').Given} given
 * @returns {Promise<() => void>} runs the installation that links the two packages
 */
export default async function imageGenerator(tree, given) {
  const { name, role, port, protocol } = checkOptions(given);
  const [image, handler] = [`images/${name}`, `packages/${name}-handler`];
  for (const directory of [image, handler]) {
    if (tree.exists(directory)) throw new Error(`name: ${directory} already exists; choose another name`);
  }
  const { version } = readJson(tree, 'package.json');
  const values = { name, role, port, protocol, version };
  generateFiles(tree, join(FILES, 'image'), image, values);
  generateFiles(tree, join(FILES, 'handler'), handler, values);
  const license = tree.read('LICENSE');
  if (license) tree.write(`${handler}/LICENSE`, license);
  updateJson(tree, 'tsconfig.json', (config) => ({
    ...config,
    references: [...(config.references ?? []), { path: `./${handler}` }, { path: `./${image}` }],
  }));
  return () => installPackagesTask(tree, true);
}
