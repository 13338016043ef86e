import { expect, test } from 'vitest';
import { inferProjects } from './targets.js';

const targetsOf = (root: string, files: string[]) =>
  inferProjects(
    files.map((file) => `${root}/${file}`),
    () => [],
  ).get(root)?.targets ?? {};

test('a package with an entry point is built', () => {
  const { build } = targetsOf('packages/membership', ['src/index.ts']);
  expect(build).toMatchObject({ cache: true, options: { cwd: 'packages/membership' } });
});

test('building a package depends on no other one, so an edit rebuilds that package only', () => {
  expect(targetsOf('packages/membership', ['src/index.ts'])['build']?.dependsOn).toBeUndefined();
});

test('the command is bundled again when a dependency changes, and needs no image', () => {
  const { build } = targetsOf('packages/cli', ['src/index.ts', 'bin/rollcall.js']);
  expect(build?.inputs).toContain('^production');
  expect(build?.dependsOn).not.toContain('^build');
});

test('a directory in images with a Dockerfile is an image', () => {
  expect(targetsOf('images/nginx', ['Dockerfile'])['build']?.command).toMatch(/ images\/nginx$/);
});

test('a Dockerfile elsewhere is not an image', () => {
  expect(targetsOf('packages/membership', ['Dockerfile'])).toEqual({});
});

test('images are not cached, as only the engine knows which it has', () => {
  expect(targetsOf('images/nginx', ['Dockerfile'])['build']?.cache).toBe(false);
});

test('an image is built after its parents, its packages and the builder', () => {
  expect(targetsOf('images/nginx', ['Dockerfile'])['build']?.dependsOn).toEqual([
    '^build',
    { projects: ['@rollcall/engine', '@rollcall/image-builder'], target: 'build' },
  ]);
});

test('tests alongside the sources need no build', () => {
  const { test } = targetsOf('packages/membership', ['src/index.ts', 'src/deep/view.test.ts']);
  expect(test).toBeDefined();
  expect(test?.dependsOn).toBeUndefined();
});

test('tests in tests/ run on the engine: after the images, and no two projects at a time', () => {
  const { test } = targetsOf('images/nginx', ['Dockerfile', 'tests/nginx.test.ts']);
  expect(test).toMatchObject({ dependsOn: ['build', '^build'], parallelism: false });
});

test('tests are not cached', () => {
  expect(targetsOf('packages/membership', ['src/view.test.ts'])['test']?.cache).toBe(false);
  expect(targetsOf('tools/e2e', ['tests/elastic.test.ts'])['test']?.cache).toBe(false);
});

test('each project gets the targets for its own files', () => {
  const projects = inferProjects(
    [
      'images/nginx/Dockerfile',
      'packages/membership/src/index.ts',
      'packages/membership/src/view.test.ts',
      'tools/e2e/tests/elastic.test.ts',
    ],
    () => [],
  );
  expect([...projects].map(([root, { targets }]) => [root, ...Object.keys(targets)])).toEqual([
    ['images/nginx', 'build'],
    ['packages/membership', 'build', 'test'],
    ['tools/e2e', 'test'],
  ]);
});

test('directories outside of packages, images and tools are not projects', () => {
  expect(inferProjects(['docs/example/Dockerfile', 'docs/example/src/index.ts'], () => []).size).toBe(0);
});

test('an image without tests is tested when an ancestor has contract tests', () => {
  const files = ['os', 'base', 'nginx', 'shop'].map((name) => `images/${name}/Dockerfile`);
  const dependencies: Record<string, string[]> = {
    'images/base': ['@rollcall/os-image', '@rollcall/handler'],
    'images/nginx': ['@rollcall/base-image'],
    'images/shop': ['@rollcall/nginx-image', '@rollcall/shop-handler'],
  };
  const projects = inferProjects(
    [...files, 'images/base/tests/contract/stop.test.ts'],
    (root) => dependencies[root] ?? [],
  );
  const tested = [...projects].filter(([, { targets }]) => targets['test']).map(([root]) => root);
  expect(tested).toEqual(['images/base', 'images/nginx', 'images/shop']);
});
