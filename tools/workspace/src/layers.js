/** The layers within the client's packages. Biome has the rules between packages. */

import { posix } from 'node:path';

const FEATURES =
  'gateway monitor backups releases restore recovery outcome unmounted previews rehearsal stats';

/**
 * The directories in each package's `src`, lowest first. Unlisted files at the top of `src` are above them all.
 *
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const LAYERS = {
  deploy: [
    ...'support model engine state verify execute plan'.split(' '),
    ...FEATURES.split(' ').map((name) => `features/${name}`),
    'app',
  ],
  drivers: 'version.ts lock images ports docker compose swarm'.split(' '),
  'app-file':
    'settings source file dockerfile images mounts specs backup notify app preview risks init'.split(' '),
  cli: 'output host.ts desired options commands parser'.split(' '),
};

/**
 * Finds the imports of a file, including those of types, that lead to a higher layer.
 *
 * @param {readonly string[]} layers
 * @param {string} file relative to `src`
 * @param {string} text
 */
export function layerProblems(layers, file, text) {
  /** @param {string} path */
  const rank = (path) => {
    const index = layers.findIndex((layer) => `${path}/`.startsWith(`${layer}/`));
    return index < 0 ? layers.length : index;
  };
  if (rank(file) === layers.length && file.includes('/')) return ['its directory is in no layer'];
  return [...text.matchAll(/(?:from |import[ (])'(\.[^']+)'/g)]
    .map(([, target = '']) => posix.join(file, '..', target))
    .filter((target) => rank(target) > rank(file))
    .map((target) => `it imports ${target} from a higher layer`);
}
