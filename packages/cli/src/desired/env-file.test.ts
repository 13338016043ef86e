import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { givenVariables } from './env-file.ts';

const warn = (warning: string) => expect.unreachable(warning);

it('reads files as editors save them; later ones and --env win', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'env-file-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [windows, utf16] = [join(directory, 'windows'), join(directory, 'utf16')];
  await writeFile(windows, '\uFEFFA=1\r\nB=1\r\nC=1\r\nD="a\r\nb" # c\r\n');
  await writeFile(utf16, Buffer.from('\uFEFFB=2\r\nC=2\r\n', 'utf16le'));
  const given = { 'env-file': [windows, utf16], env: { C: '3' } };
  expect(await givenVariables(given, warn)).toEqual({ A: '1', B: '2', C: '3', D: 'a\nb' });
  expect(await givenVariables({ 'env-file': undefined, env: undefined }, warn)).toBeUndefined();

  await writeFile(windows, 'ROLLCALL_SERVICE=shop');
  await expect(givenVariables(given, warn)).rejects.toThrow('use --service instead');
  await rm(windows);
  await expect(givenVariables(given, warn)).rejects.toThrow(`${windows} does not exist`);
});
