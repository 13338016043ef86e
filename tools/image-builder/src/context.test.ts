import { expect, onTestFinished, test } from 'vitest';
import { sourcesDigest } from './context.ts';
import { readImageProject } from './image-project.ts';
import { TestWorkspace } from './test-workspace.ts';

/** The digest of a child image, in a new directory each time. */
async function digestWith(
  parentFiles: Record<string, string> = {},
  code = 'export default 1;',
): Promise<string> {
  const workspace = await TestWorkspace.make();
  onTestFinished(() => workspace.remove());
  await workspace.add('@rollcall/library', {}, { 'dist/index.js': code });
  await workspace.add(
    '@rollcall/parent-image',
    { dependencies: ['@rollcall/library'] },
    { Dockerfile: 'FROM scratch', ...parentFiles },
  );
  const child = await workspace.add(
    '@rollcall/child-image',
    { dependencies: ['@rollcall/parent-image'] },
    { Dockerfile: 'FROM rollcall/parent' },
  );
  return await sourcesDigest(await readImageProject(child));
}

test('the digest depends neither on the directory nor on files outside the image', async () => {
  expect(await digestWith({ 'README.md': 'text' })).toBe(await digestWith());
});

test("the digest changes with an ancestor's files, lockfile and code", async () => {
  const digests = [
    await digestWith(),
    await digestWith({ 'rootfs/init': '' }),
    await digestWith({ 'npm/package-lock.json': '{}' }),
    await digestWith({}, 'export default 2;'),
  ];
  expect(new Set(digests).size).toBe(4);
});
