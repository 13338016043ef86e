import { exec } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { outerEnvironment, Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { copyWorkspace } from './workspace-copy.ts';

let stage: Stage;
let workspace: string;
beforeAll(async () => {
  stage = await Stage.open('release');
  workspace = await copyWorkspace(stage);
});
afterAll(() => stage?.close());

/** @returns the output. It goes to a file, as Nx exits before a pipe has its last lines. */
async function dryRun(specifier: string): Promise<string> {
  const output = join(await stage.directory(), 'output');
  await promisify(exec)(`npx nx release ${specifier} --dry-run --skip-publish > ${output} 2>&1`, {
    cwd: workspace,
    env: { ...outerEnvironment(), NX_TUI: 'false' },
  });
  return await readFile(output, 'utf8');
}

test('a dry run gives every package, image and tool the same next version, and changes no file', async () => {
  const manifest = join(workspace, 'packages/handler/package.json');
  const before = await readFile(manifest, 'utf8');
  const [major, minor] = JSON.parse(before).version.split('.').map(Number);
  const output = await dryRun('minor');

  const groups = ['packages', 'images', 'tools'];
  const directories = await Promise.all(
    groups.map(async (group) =>
      (await readdir(join(workspace, group))).map((directory) => `${group}/${directory}/package.json`),
    ),
  );
  const updated = [...output.matchAll(/UPDATE (\S*package\.json) \[dry-run\]/g)].map(([, path]) => path);
  expect(updated.sort(), output).toEqual([...directories.flat(), 'package.json'].sort());
  const versions = [...output.matchAll(/^\+ +"version": "(.+)"/gm)].map(([, version]) => version);
  expect([...new Set(versions)], output).toEqual([`${major}.${minor + 1}.0`]);
  expect(await readFile(manifest, 'utf8')).toBe(before);
});
