import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The directories of an image and its ancestors, from the dependencies in package.json: the image `@rollcall/<name>-image`
 * is in `images/<name>`.
 *
 * @param {string} root the image's directory, such as `images/webapp`
 * @param {(root: string) => readonly string[]} dependenciesOf names of a project's dependencies
 * @returns {string[]} directories, the oldest ancestor first, the image itself last
 */
export function lineage(root, dependenciesOf) {
  const parents = dependenciesOf(root).flatMap((name) => /^@rollcall\/(.+)-image$/.exec(name)?.[1] ?? []);
  return [...new Set([...parents.flatMap((name) => lineage(`images/${name}`, dependenciesOf)), root])];
}

/**
 * Reads the dependencies of a project, for `lineage`.
 *
 * @param {string} workspace
 * @returns {(root: string) => string[]}
 */
export function dependenciesIn(workspace) {
  return (root) => {
    const { dependencies = {} } = JSON.parse(readFileSync(join(workspace, root, 'package.json'), 'utf8'));
    return Object.keys(dependencies);
  };
}
