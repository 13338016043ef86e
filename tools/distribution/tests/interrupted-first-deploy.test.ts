import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '@rollcall/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { withName } from './named.ts';
import { openSmallApp, type SmallApp } from './small-app.ts';

const DEPLOY = 'deploy --watch 0 --ready-limit 600';
let app: SmallApp;

const read = (file: string) => readFile(join(app.terminal.directory, file), 'utf8');

async function write({ build = 'true', migration = 'true' }): Promise<void> {
  await app.terminal.run(`printf 'FROM ${app.image}\\nUSER 0:0\\nRUN ${build}\\n' > Dockerfile`);
  const web = { build: '.', 'x-rollcall': { route: '/', 'before-deploy': ['sh', '-c', migration] } };
  await app.write({ services: { web } });
}

async function interruptDeploy(signal: string, condition: () => Promise<boolean>): Promise<void> {
  const running = app.terminal.run(`sh -c 'echo $$ > pid; exec rollcall ${DEPLOY}' > output 2>&1; true`);
  await Promise.race([running, until('the moment to interrupt the deploy', condition)]);
  process.kill(Number(await read('pid')), signal);
  await running;
}

async function expectNextDeployWorks(): Promise<void> {
  await write({});
  expect(await app.rollcall(DEPLOY)).toMatch(/exit 0\n$/);
  expect(await app.get('/')).toBe('home');
}

beforeEach(async () => {
  app = await openSmallApp('interrupted');
});
afterEach(() => app?.close());

test('ps does not list an app whose first deploy has left only its lock', async () => {
  const hasContainer = async () =>
    (await withName(app.stage.docker, app.name)).some((each) => each.startsWith('container'));
  await write({ build: 'sleep 60' });
  await interruptDeploy('SIGKILL', hasContainer);
  const overview = await app.rollcall('ps');
  expect(overview).toContain(`there is no cluster "${app.name}"`);
  expect(overview).not.toMatch(new RegExp(`Existing clusters:.*${app.name}`));
  await expectNextDeployWorks();
});

test.each(['SIGINT', 'SIGKILL'])('ps reports a first deploy that got %s in its migration', async (signal) => {
  await write({ migration: 'echo migrating; sleep 20' });
  await interruptDeploy(signal, async () => (await read('output')).includes('migrating'));
  expect(await app.rollcall('ps')).toContain('the first deploy has not finished');
  await expectNextDeployWorks();
});
