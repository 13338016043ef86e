import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createTreeWithEmptyWorkspace } from '@nx/devkit/testing.js';
import { expect, test } from 'vitest';
import imageGenerator from './generator.js';

const workspace = fileURLToPath(new URL('../../../../..', import.meta.url));
const page = readFileSync(join(workspace, 'docs/guides/extend/node-types.md'), 'utf8');
const [, example = ''] = /^## Customize(.*)/ms.exec(page) ?? [];

/** Files that are not part of the example: builds, READMEs and tests that only this type has. */
const EXCLUDED = /\/(node_modules|dist|role)\/|README\.md$|\/tests\/(drain|open-files|pages)\.test\.ts$/;

const linesOf = (text: string) => text.split('\n').filter((line) => line.trim() !== '');

/** The lines that the page shows for each file. */
function shown(): Record<string, string[]> {
  const files: Record<string, string[]> = {};
  for (const [, file = '', block = ''] of example.matchAll(
    /((?:images|packages)\/\S+):\n\n```\w*\n(.*?)^```$/gms,
  )) {
    files[file] = [...(files[file] ?? []), ...linesOf(block)];
  }
  return files;
}

/** The lines of the static type that are not generated, by file. */
async function written(): Promise<Record<string, string[]>> {
  const tree = createTreeWithEmptyWorkspace();
  const { version } = JSON.parse(readFileSync(join(workspace, 'package.json'), 'utf8'));
  tree.write('package.json', JSON.stringify({ name: 'rollcall', version }));
  tree.write('tsconfig.json', '{}');
  tree.write('LICENSE', readFileSync(join(workspace, 'LICENSE')));
  await imageGenerator(tree, { name: 'static', port: 8080, protocol: 'http' });
  const found = ['images/static', 'packages/static-handler'].flatMap(filesBelow).map((file) => {
    const generated = linesOf(tree.read(file, 'utf8') ?? '');
    const own = linesOf(readFileSync(join(workspace, file), 'utf8')).filter((line) => {
      const at = generated.indexOf(line);
      if (at >= 0) generated.splice(at, 1);
      return at < 0;
    });
    return [file, own] as const;
  });
  return Object.fromEntries(found.filter(([, own]) => own.length > 0));
}

function filesBelow(directory: string): string[] {
  // Excluded directories are not entered, because a build may be replacing them.
  return readdirSync(join(workspace, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (entry.isDirectory()) return EXCLUDED.test(`${path}/`) ? [] : filesBelow(path);
    return entry.isFile() && !EXCLUDED.test(path) ? [path] : [];
  });
}

test('the worked example has exactly the lines of the static image that are not generated', async () => {
  const own = await written();
  expect(Object.keys(shown()).sort()).toEqual(Object.keys(own).sort());
  expect(shown()).toEqual(own);
});

test('the example takes fewer than 30 lines, and the page has their number', () => {
  const lines = Object.values(shown()).flat().length;
  expect(/by these (\d+) lines/.exec(example)?.[1]).toBe(String(lines));
  expect(lines).toBeLessThan(30);
});

test('the page has the command that generated the static image', () => {
  expect(example).toContain('\nnpx nx g @rollcall/workspace:image static --port 8080 --protocol http\n');
  expect(existsSync(join(workspace, 'images/static/rootfs/opt'))).toBe(false);
});
