import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { connect } from './connect.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rollcall-cli-'));
  vi.stubEnv('DOCKER_CONFIG', directory);
  vi.stubEnv('DOCKER_CONTEXT', undefined);
  vi.stubEnv('DOCKER_HOST', undefined);
});
afterEach(() => {
  rmSync(directory, { recursive: true });
  vi.unstubAllEnvs();
});

it('prefers the engine of the workspace around the directory', async () => {
  const socket = join(directory, 'engine.sock');
  const server = createServer((_, response) => response.end('{"Version":"1"}'));
  await new Promise<void>((resolve) => void server.listen(socket, resolve));
  onTestFinished(() => void server.close());
  mkdirSync(join(directory, '.rollcall', 'engine'), { recursive: true });
  mkdirSync(join(directory, 'packages', 'app'), { recursive: true });
  writeFileSync(join(directory, '.rollcall', 'engine', 'host'), `unix://${socket}\n`);
  expect(await connect(join(directory, 'packages', 'app'))).toMatchObject({ host: `unix://${socket}` });
});

it('has a distinct exit code when no engine responds', async () => {
  const host = `unix://${join(directory, 'absent.sock')}`;
  vi.stubEnv('DOCKER_HOST', host);
  await expect(connect(directory)).rejects.toMatchObject({
    code: 'ENGINE_ABSENT',
    exitCode: 69,
    message: expect.stringContaining(`DOCKER_HOST=${host}`),
  });
});
