import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readFiles } from './files.ts';

it('marks scripts and binaries as executable on a file system without execute bits', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const files = { script: '#!/bin/sh\n', binary: '\x7fELF\x02', config: '# A comment\n', empty: '' };
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  await writeFile(join(directory, 'marked'), 'true\n', { mode: 0o700 });
  const modes = [...(await readFiles(directory))].map(([name, { mode }]) => [name, mode.toString(8)]);
  expect(Object.fromEntries(modes)).toEqual({
    script: '755',
    binary: '755',
    marked: '755',
    config: '644',
    empty: '644',
  });
});
