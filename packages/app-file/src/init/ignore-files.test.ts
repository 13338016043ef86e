import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type InitOptions, initAppFile } from './init.ts';

const OPTIONS = { file: [] } as unknown as InitOptions;

it.each([
  ['COPY . .', undefined, 'compose.yaml\n'],
  ['COPY . .', '\uFEFFlog\r\ntmp', '\uFEFFlog\r\ntmp\r\ncompose.yaml\r\n'],
  ['COPY . .', '*.yaml\n', '*.yaml\n'],
  ['COPY . .', '*\n!compose.yaml\n', '*\n!compose.yaml\n'],
  ['COPY src .', undefined, undefined],
  ['COPY *.yaml /etc/\nCOPY . .', undefined, undefined],
])('with %j, init changes .dockerignore from %j to %j, once', async (copy, before, after) => {
  const directory = await mkdtemp(join(tmpdir(), 'ignore-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, '.dockerignore');
  await writeFile(join(directory, 'Dockerfile'), `FROM node\n${copy}\nEXPOSE 3000\n`);
  if (before) await writeFile(file, before);
  await initAppFile(directory, OPTIONS);
  expect((await initAppFile(directory, OPTIONS)).edits).toEqual([]);
  expect(await readFile(file, 'utf8').catch(() => undefined)).toBe(after);
});
