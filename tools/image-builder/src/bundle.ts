import { readdir } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import type { ContextFile } from '@rollcall/images';
import type { BuildOptions, OutputFile, Plugin } from 'esbuild';
import { ImageBuilderError } from './errors.ts';
import { readPackageJson } from './image-project.ts';
import { leanDockerClient } from './lean-docker-client.ts';
import { leanYargs } from './lean-yargs.ts';

type Files = Map<string, ContextFile>;

/**
 * Bundles a built package as an importable module. npm dependencies are inlined, and other `@rollcall`
 * packages remain imports.
 * @returns `package.json` and `dist/*.js`
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function bundleModule(directory: string): Promise<Files> {
  const { name, version, license } = await readPackageJson(directory);
  const exports = { '.': './dist/index.js', './*': './dist/*.js' };
  const manifest = { name, version, license, type: 'module', exports };
  const entryPoints = await builtEntryPoints(directory, name);
  return new Map([
    ...jsonFile('package.json', manifest),
    ...(await bundle(entryPoints, ['@rollcall/*'], 'dist')),
  ]);
}

/**
 * Bundles a built package as an image's role. All dependencies are inlined, except for the image's `modules`.
 * @returns `package.json` and `index.js`
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function bundleRole(directory: string, modules: readonly string[]): Promise<Files> {
  const { name, version, license } = await readPackageJson(directory);
  const entryPoints = (await builtEntryPoints(directory, name)).filter(
    (path) => basename(path) === 'index.js',
  );
  const manifest = { name, version, license, type: 'module' };
  return new Map([...jsonFile('package.json', manifest), ...(await bundle(entryPoints, modules, '.'))]);
}

/**
 * Bundles a package's built `main.js` and all its dependencies as a standalone program in one directory.
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function bundleProgram(directory: string): Promise<Files> {
  const { name } = await readPackageJson(directory);
  const entryPoints = (await builtEntryPoints(directory, name)).filter(
    (path) => basename(path) === 'main.js',
  );
  return await bundle(entryPoints, [], '.', {
    plugins: [plainBuiltins, leanDockerClient, leanYargs],
    chunkNames: '[name]-[hash]',
    // CommonJS dependencies use `__dirname`, which ES modules lack.
    define: { __dirname: 'programDirectory' },
    banner: { js: `${requireBanner} const programDirectory = import.meta.dirname;` },
  });
}

async function builtEntryPoints(directory: string, name: string): Promise<string[]> {
  const dist = join(directory, 'dist');
  const built = (await readdir(dist).catch(() => [])).filter((file) => file.endsWith('.js')).sort();
  if (built.includes('index.js')) return built.map((file) => join(dist, file));
  throw new ImageBuilderError(
    'PACKAGE_NOT_BUILT',
    `${name} has no dist/index.js. Build it first: npx nx build ${name}`,
  );
}

/** CommonJS dependencies call `require`, which ES modules lack. */
const requireBanner = `const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);`;

/**
 * Loads built-in modules with `process.getBuiltinModule`. An `import` evaluates every export, including lazy
 * ones. For `node:http`, that loads a second HTTP client, which takes longer than Node's own startup.
 */
const plainBuiltins: Plugin = {
  name: 'plain-builtins',
  setup({ onResolve, onLoad }) {
    const namespace = 'builtin';
    onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace } : undefined,
    );
    onLoad({ filter: /.*/, namespace }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
  },
};

async function bundle(
  entryPoints: string[],
  external: readonly string[],
  outdir: string,
  more: BuildOptions = {},
): Promise<Files> {
  // Import esbuild on demand, because images without modules or a role do not need it.
  const { build } = await import('esbuild');
  const { outputFiles } = await build({ ...optionsFor(entryPoints, external), ...more, write: false });
  const contextPath = (path: string) => join(outdir, relative('/', path)).replaceAll(sep, '/');
  return new Map(outputFiles.map((file) => [contextPath(file.path), plainFile(file)]));
}

/**
 * Lists the input files of a built package's bundle.
 * @param external the packages that remain imports
 * @returns absolute paths
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function filesInside(directory: string, external: readonly string[]): Promise<string[]> {
  const { name } = await readPackageJson(directory);
  const options = optionsFor(await builtEntryPoints(directory, name), external);
  const { build } = await import('esbuild');
  const { metafile } = await build({ ...options, metafile: true });
  return Object.keys(metafile.inputs)
    .filter((path) => !path.startsWith('builtin:'))
    .map((path) => resolve(options.absWorkingDir, path));
}

function optionsFor(entryPoints: string[], external: readonly string[]) {
  return {
    // Paths in the output's comments are relative to this, so they do not reveal the workspace's location.
    absWorkingDir: dirname(entryPoints[0] ?? '/'),
    entryPoints,
    external: [...external],
    outdir: '/',
    chunkNames: 'chunks/[name]-[hash]',
    write: false,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    plugins: [plainBuiltins],
    banner: { js: requireBanner },
    logLevel: 'warning',
  } as const satisfies BuildOptions;
}

function plainFile({ contents }: Pick<OutputFile, 'contents'>): ContextFile {
  return { content: Buffer.from(contents), mode: 0o644 };
}

function jsonFile(path: string, value: unknown): Files {
  return new Map([[path, plainFile({ contents: Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`) })]]);
}
