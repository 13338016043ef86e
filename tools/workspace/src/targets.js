import { lineage } from './lineage.js';

/** @typedef {import('nx/src/devkit-exports.js').TargetConfiguration} Target */

const GROUPS = ['packages', 'images', 'tools'];

/**
 * Infers the targets of each project from its files.
 *
 * | file | target |
 * | --- | --- |
 * | `src/index.ts` | `build`: bundles the package into `dist` |
 * | `bin/rollcall.js` | `build`: also bundles the command with its dependencies |
 * | `images/<name>/Dockerfile` | `build`: builds the image on the engine |
 * | `src/**\/*.test.ts` | `test`: without a build |
 * | `tests/**\/*.test.ts` | `test`: on the engine, after the images that the project depends on |
 * | `images/<parent>/tests/contract/**\/*.test.ts` | `test`, in every image that descends from it, the same way |
 *
 * `typecheck` comes from `@nx/js/typescript`, `lint` from the root package.json.
 *
 * @param {readonly string[]} files paths from the workspace's root, with `/`
 * @param {(root: string) => readonly string[]} dependenciesOf names of a project's dependencies
 * @returns {Map<string, { from: string, targets: Record<string, Target> }>} by project directory; `from` is one of its
 *   files
 */
export function inferProjects(files, dependenciesOf) {
  /** @type {Map<string, string[]>} */
  const byProject = new Map();
  for (const file of files) {
    const [group = '', name, ...rest] = file.split('/');
    if (!GROUPS.includes(group)) continue;
    const root = `${group}/${name}`;
    byProject.set(root, [...(byProject.get(root) ?? []), rest.join('/')]);
  }
  /** @param {string} root */
  const family = (root) =>
    isImage(root, byProject.get(root) ?? []) ? lineage(root, dependenciesOf) : [root];
  /** @param {string} root */
  const hasContract = (root) => byProject.get(root)?.some((file) => file.startsWith('tests/contract/'));
  return new Map(
    [...byProject].map(([root, own]) => [
      root,
      { from: `${root}/${own[0]}`, targets: inferTargets(root, own, family(root).some(hasContract)) },
    ]),
  );
}

/**
 * @param {string} root
 * @param {readonly string[]} files paths from the project's directory
 */
function isImage(root, files) {
  return root.startsWith('images/') && files.includes('Dockerfile');
}

/**
 * @param {string} root
 * @param {readonly string[]} files paths from the project's directory
 * @param {boolean} inheritsTests
 * @returns {Record<string, Target>}
 */
function inferTargets(root, files, inheritsTests) {
  /** @type {Record<string, Target>} */
  const targets = {};
  if (isImage(root, files)) targets['build'] = buildImage(root);
  else if (files.includes('bin/rollcall.js')) targets['build'] = buildCommand(root);
  else if (files.includes('src/index.ts')) targets['build'] = buildPackage(root);

  if (inheritsTests || files.some((file) => file.startsWith('tests/'))) targets['test'] = testOnEngine(root);
  else if (files.some((file) => file.endsWith('.test.ts'))) targets['test'] = test(`${root}/`);
  return targets;
}

/**
 * Other packages are not part of a bundle, so an edit rebuilds one package only.
 *
 * @param {string} root
 * @returns {Target}
 */
function buildPackage(root) {
  return {
    command: 'node ../../tools/workspace/src/build-package.js',
    options: { cwd: root },
    cache: true,
    inputs: ['production', '{workspaceRoot}/tools/workspace/src/build-package.js'],
    // An exported module may be in a subdirectory. The declarations in dist belong to `typecheck`.
    outputs: ['{projectRoot}/dist/**/*.js', '{projectRoot}/dist/chunks'],
  };
}

/**
 * `^build` would also build the images that the command's tests need, which takes an engine.
 *
 * @param {string} root
 * @returns {Target}
 */
function buildCommand(root) {
  const { command, inputs = [], outputs = [], ...target } = buildPackage(root);
  return {
    ...target,
    command: `${command} && cd ../.. && node tools/image-builder/dist/main.js program`,
    inputs: [
      ...inputs,
      '^production',
      // The command contains the digests of all images' sources.
      { input: 'production', projects: ['packages/*', 'images/*', '@rollcall/image-builder'] },
    ],
    outputs: [...outputs, '{projectRoot}/dist/program'],
    dependsOn: [
      {
        projects: ['packages/*', `!${root}`, '@rollcall/engine', '@rollcall/image-builder'],
        target: 'build',
      },
    ],
  };
}

/**
 * Nx must not cache this, because the engine may have changed or been pruned. A `runtime` input would not
 * help, because the Nx daemon caches its value. The builder exits in milliseconds if the engine has the
 * image.
 *
 * @param {string} root
 * @returns {Target}
 */
function buildImage(root) {
  return {
    command: `node tools/image-builder/dist/main.js ${root}`,
    cache: false,
    dependsOn: ['^build', { projects: ['@rollcall/engine', '@rollcall/image-builder'], target: 'build' }],
  };
}

/**
 * Not cached, so that only tests that ran are counted.
 *
 * @param {string} which the vitest arguments that select the tests
 * @returns {Target}
 */
function test(which) {
  return { command: `vitest run ${which}`, cache: false };
}

/**
 * One project at a time: these tests share the engine's cores.
 *
 * @param {string} root
 * @returns {Target}
 */
function testOnEngine(root) {
  const which = root.startsWith('images/') ? `--project ${root.slice('images/'.length)}` : `${root}/`;
  return { ...test(which), dependsOn: ['build', '^build'], parallelism: false };
}
