import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { usualHosts } from '@rollcall/engine';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { canInstallEngineOn, engineProblem, hostsToTry } from './engine-check.js';

let workspace: string;
beforeEach(async () => {
  workspace = await mkdtemp(join(tmpdir(), 'rollcall-'));
  return () => rm(workspace, { recursive: true });
});

async function listening(): Promise<string> {
  const socket = join(workspace, 'engine.sock');
  const server = createServer((connection) => connection.end());
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  onTestFinished(() => void server.close());
  return socket;
}

test('checks the same hosts as @rollcall/docker', async () => {
  const env = { XDG_RUNTIME_DIR: '/run/user/1', HOME: '/home/me' };
  const own = 'unix:///run/own.sock';
  await mkdir(join(workspace, '.rollcall', 'engine'), { recursive: true });
  await writeFile(join(workspace, '.rollcall', 'engine', 'host'), `${own}\n`);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(hostsToTry(workspace, env)).toEqual([own, ...usualHosts()]);
});

test('does not check the engine of a Docker context', async () => {
  const found = async (env: NodeJS.ProcessEnv) => {
    return (
      (await engineProblem({ workspace, env: { ...env, HOME: workspace }, canInstallEngine: false })) ===
      undefined
    );
  };
  const hasOwn = await found({ DOCKER_CONTEXT: 'default' });
  expect(await found({ DOCKER_CONTEXT: 'far' })).toBe(true);
  await mkdir(join(workspace, '.docker'));
  await writeFile(join(workspace, '.docker', 'config.json'), '{"currentContext":"far"}');
  expect(await found({})).toBe(true);
  expect(await found({ DOCKER_CONTEXT: 'default' })).toBe(hasOwn);
});

test('reports a DOCKER_HOST that does not respond, even when an engine can be installed', async () => {
  const env = { DOCKER_HOST: `unix://${workspace}/absent.sock` };
  expect(await engineProblem({ workspace, env, canInstallEngine: true })).toContain(
    `No engine is responding at DOCKER_HOST=${env.DOCKER_HOST}: no such socket.`,
  );
  const socket = await listening();
  for (const DOCKER_HOST of [socket, `unix://${socket}`]) {
    expect(await engineProblem({ workspace, env: { DOCKER_HOST }, canInstallEngine: false })).toBeUndefined();
  }
});

test('a private engine needs root and Linux', () => {
  expect(canInstallEngineOn({ platform: 'linux', uid: 1000, path: '' })).toBe(false);
  expect(canInstallEngineOn({ platform: 'darwin', uid: 0, path: '' })).toBe(false);
});
