import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openFilesProblem, portProblem } from './start-problems.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'limits-'));
});
afterEach(() => rm(directory, { recursive: true }));

const problemWith = async (limit: string) => {
  const path = join(directory, 'limits');
  const head = 'Limit                     Soft Limit           Hard Limit           Units     ';
  await writeFile(
    path,
    `${head}\nMax open files            200                  ${limit.padEnd(21)}files     \n`,
  );
  return (await openFilesProblem(path))?.message;
};

it('a low limit of open files is a problem, with the limit and advice', async () => {
  expect(await problemWith('200')).toMatch(/needs \d+ open files.* is 200\. .*--ulimit nofile/);
});

it.each(['256', '1048576', 'unlimited'])('%s open files are enough', async (limit) => {
  expect(await problemWith(limit)).toBeUndefined();
});

it('a port is available while no program listens there', async () => {
  const server = createServer().listen(0, '0.0.0.0');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  expect(await portProblem(port)).toMatch(/EADDRINUSE/);
  server.close();
  // Any that is free.
  expect(await portProblem(0)).toBeUndefined();
});
