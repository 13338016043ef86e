import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { commandName } from './command-name.ts';

const byNpm = { npm_execpath: '/usr/lib/node_modules/npm/bin/npm-cli.js' };

it('is the command itself where npm does not run it', () => {
  expect(commandName({}, '/usr/lib/node_modules/rollcall/main.js')).toBe('rollcall');
});

it('is run by npx in a workspace', () => {
  expect(commandName(byNpm, '/home/me/rollcall/packages/cli/dist/main.js')).toBe('npx rollcall');
});

it('is not run by npx where that would download it', () => {
  expect(commandName(byNpm, '/home/me/rollcall/packages/cli/dist/main.js', '/')).toBe('rollcall');
});

it('names the package that npx was given', async () => {
  const home = await mkdtemp(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const directory = join(home, '_npx', '0123456789abcdef');
  const file = join(directory, 'node_modules/rollcall/main.js');
  expect(commandName(byNpm, file)).toBe(join(directory, 'node_modules/.bin/rollcall'));
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'package.json'), '{"_npx":{"packages":["./rollcall-1.2.3.tgz"]}}');
  expect(commandName(byNpm, file)).toBe('npx ./rollcall-1.2.3.tgz');
});
