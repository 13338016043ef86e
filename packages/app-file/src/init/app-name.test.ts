import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { appName } from './app-name.ts';

it.each([
  ['', 'shop'],
  ['docker', 'shop'],
  ['deploy/docker-compose', 'shop'],
  ['apps/blog', 'blog'],
  ['apps/blog/.docker', 'blog'],
  ['compose/postgres', 'shop-postgres'],
])('names the app in Shop/%s %s', async (path, name) => {
  const repository = join(await mkdtemp(join(tmpdir(), 'name-')), 'Shop');
  await mkdir(join(repository, '.git'), { recursive: true });
  expect(appName(join(repository, path))).toBe(name);
});
