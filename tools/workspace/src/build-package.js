/**
 * Bundles the package in the working directory: each module that its package.json exports, and each program, becomes a
 * file in dist from the one of the same name in src. Shared code is in dist/chunks. Other packages stay imports.
 * `typecheck` emits the declarations, but never removes one without a source, so this step does.
 */

import { existsSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { build } from 'esbuild';

/** Entry points that are run by their path. */
const PROGRAMS = ['main.ts', 'compile.ts', 'collect.ts'];

const sources = await readdir('src');
const { exports = {} } = JSON.parse(await readFile('package.json', 'utf8'));
const modules = Object.values(exports).flatMap(({ default: file }) => {
  const name = /^\.\/dist\/(.+)\.js$/.exec(file ?? '')?.[1];
  return name === undefined ? [] : `${name}.ts`;
});
const built = await readdir('dist', { recursive: true }).catch(() => []);
const withoutSource = built
  .filter((path) => path.endsWith('.d.ts') && !path.startsWith('tests/'))
  .filter((path) => !existsSync(`src/${path.replace(/\.d\.ts$/, '.ts')}`));
const bundled = built.filter((path) => path.endsWith('.js') && !path.includes('/'));
await Promise.all(
  [...bundled, 'chunks', ...withoutSource].map((path) =>
    rm(`dist/${path}`, { recursive: true, force: true }),
  ),
);

await build({
  entryPoints: [...modules, ...PROGRAMS.filter((name) => sources.includes(name))].map(
    (name) => `src/${name}`,
  ),
  outdir: 'dist',
  chunkNames: 'chunks/[name]-[hash]',
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  packages: 'external',
  loader: { '.hbs': 'text' },
  logLevel: 'warning',
}).catch(() => {
  // esbuild has printed the errors.
  process.exitCode = 1;
});
