import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { builtInTemplate, readTemplate } from './templates.ts';

it('reads the given file in any encoding of Unicode, and fails when it is missing', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'templates-'));
  const file = join(directory, 'own.hbs');
  await expect(readTemplate(file)).rejects.toMatchObject({ code: 'TEMPLATE_MISSING' });
  await writeFile(file, '\uFEFFbackend web\r\n');
  expect(await readTemplate(file)).toEqual({ file, text: 'backend web\n' });
  await rm(directory, { recursive: true });
});

it('is the built-in one unless a file is given or mounted', async () => {
  expect(await readTemplate(undefined)).toBe(builtInTemplate);
});
