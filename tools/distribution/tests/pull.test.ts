import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { progressError } from '@rollcall/docker';
import { Stage } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { workspace } from './packed.ts';
import { LOGIN, startRegistry } from './registry.ts';
import { Terminal } from './terminal.ts';

let stage: Stage;
let registry: string;
let user: Terminal;
/** An image that only the registry has. */
let app: string;

beforeAll(async () => {
  stage = await Stage.open('pull');
  registry = await startRegistry(stage, { requiresLogin: true });
  app = `${registry}/team/app:1`;
  const built = await stage.image('app', 'FROM scratch\nEXPOSE 80\nCMD ["/app"]\nCOPY Dockerfile /app\n');
  await stage.docker.getImage(built).tag({ repo: `${registry}/team/app`, tag: '1' });
  const pushing = await stage.docker
    .getImage(app)
    .push({ authconfig: { ...LOGIN, serveraddress: registry } });
  expect(await progressError(stage.docker, pushing)).toBeUndefined();
  for (const name of [built, app]) await stage.docker.getImage(name).remove();
  for (const name of [`${stage.id}-wrapped`, app]) stage.ownImage(name);
  const directory = await stage.directory();
  user = await Terminal.open(directory, { DOCKER_CONFIG: directory });
});
afterEach(() => user.run(`rm -f config.json; docker rmi --force ${app}`));
afterAll(() => stage?.close());

const configure = (config: object) => writeFile(join(user.directory, 'config.json'), JSON.stringify(config));

/** Runs a command that needs the image. @returns its output and exit code */
const wrap = (image = app) =>
  user.run(
    `PATH="$PWD:$PATH" node ${workspace}/bin/rollcall.js wrap ${image} --tag ${stage.id}-wrapped 2>&1; echo "exit $?"`,
  );

async function expectPulled(): Promise<void> {
  const output = await wrap();
  expect(output).toContain(`pulled ${app}`);
  expect(output).toContain('exit 0');
}

test('a missing image is pulled with the credentials of `docker login`, and only once', async () => {
  await user.run(
    `printf %s '${LOGIN.password}' | docker login --username ${LOGIN.username} --password-stdin ${registry}`,
  );
  await expectPulled();
  expect(await wrap()).not.toContain('pull of');
});

test('a credential helper supplies the login', async () => {
  const response = JSON.stringify({ Username: LOGIN.username, Secret: LOGIN.password });
  const helper = `#!/bin/sh\ntest "$1 $(cat)" = "get ${registry}" && echo '${response}'\n`;
  await writeFile(join(user.directory, 'docker-credential-test'), helper, { mode: 0o755 });
  await configure({ credsStore: 'absent', credHelpers: { [registry]: 'test' } });
  await expectPulled();
});

test.each([
  ['no login', () => ({}), '1', /no basic auth credentials/],
  [
    'a wrong password',
    () => ({ auths: { [registry]: { ...LOGIN, password: 'wrong' } } }),
    '1',
    /unauthorized/i,
  ],
  ['an unknown tag', () => ({ auths: { [registry]: LOGIN } }), '2', /not found/],
  ['a missing helper', () => ({ credsStore: 'absent' }), '1', /docker-credential-absent is not in PATH/],
])('a pull with %s fails with the reason', async (_, config, tag, reason) => {
  await configure(config());
  const output = await wrap(`${registry}/team/app:${tag}`);
  expect(output).toMatch(reason);
  expect(output).toMatch(/\[IMAGE_ABSENT\].*exit 1/s);
});
