/** Deploys as a CI job does: from a new checkout, with an engine that has no images and no build cache. */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { entriesOf } from '@rollcall/docker';
import {
  AMPLE_TIME,
  dockerTool,
  hostImage,
  NestedEngine,
  newestEngineOptions,
  request,
  SERVER_IMAGES,
  Stage,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { workspace } from './packed.ts';

const ROLLCALL = join(workspace, 'packages', 'cli', 'bin', 'rollcall.js');
const PORT = 8080;

/** Like a package manager, the RUN step never gives the same layer twice. */
const DATABASE = `FROM scratch
COPY --chmod=755 busybox /bin/
RUN ["busybox", "dd", "if=/dev/urandom", "of=/dependencies", "bs=1M", "count=2"]
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/srv"]
WORKDIR /srv
`;

let stage: Stage;
let server: NestedEngine;
let runner: NestedEngine;
let busybox: Buffer;

beforeAll(async () => {
  stage = await Stage.open('runner');
  [server, runner] = await Promise.all([
    hostImage(stage).then((image) =>
      NestedEngine.start(stage, { image, ports: [PORT], images: SERVER_IMAGES }),
    ),
    newestEngineOptions(stage).then((options) => NestedEngine.start(stage, options)),
  ]);
  const runtime = await server.client.createContainer({ Image: 'rollcall/runtime', Cmd: ['none'] });
  const entries = await entriesOf(await runtime.getArchive({ path: '/opt/rollcall/bin/busybox' }));
  busybox = Buffer.concat(entries.map(({ content }) => content));
});
afterAll(() => stage?.close());

const running = (label: string) => server.run('docker', 'ps', '--quiet', '--filter', `label=${label}`);
const served = async () => (await request(`http://127.0.0.1:${server.container.port(PORT)}/`)).text();

async function deploy(code: string, ...options: string[]): Promise<string> {
  await runner.run('docker', 'system', 'prune', '--all', '--force');
  return await deployFrom(await stage.directory(), code, ...options);
}

async function deployFrom(cwd: string, code: string, ...options: string[]): Promise<string> {
  const services = {
    web: { build: '.', environment: AMPLE_TIME, 'x-rollcall': { route: '/' } },
    db: { build: { context: '.', dockerfile: 'db.Dockerfile' } },
  };
  const files = {
    busybox,
    'index.html': code,
    'db.Dockerfile': DATABASE,
    Dockerfile: `${DATABASE}EXPOSE 8000\nCOPY index.html .\n`,
    'compose.yaml': JSON.stringify({
      name: 'shop',
      services,
      'x-rollcall': { host: server.address, http: PORT },
    }),
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(cwd, name), content);
  const plugins = dirname(await dockerTool('docker-compose'));
  const tools = { DOCKER_CONFIG: dirname(plugins), PATH: [plugins, process.env['PATH']].join(delimiter) };
  const env = { ...process.env, ...tools, DOCKER_HOST: runner.address, XDG_CACHE_HOME: join(cwd, 'cache') };
  const line = [ROLLCALL, 'deploy', '--ready-limit', '600', '--watch', '0', ...options];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, line, { cwd, env });
  return stderr + stdout;
}

async function expectNoChange(code: string): Promise<void> {
  const before = await running('rollcall.cluster');
  await deploy(code);
  expect(await runner.client.listImages()).toEqual([]);
  expect(await running('rollcall.cluster')).toBe(before);
}

it('builds and replaces nothing if the inputs are unchanged', async () => {
  await deploy('one');
  await expectNoChange('one');
});

it('sends only the changed code, and keeps a database that is built from the same context', async () => {
  const database = await running('rollcall.service=db');
  expect(await deploy('two')).toMatch(/sent shop-web: 1 of 4 layers, \d+ kB/);
  expect(await served()).toBe('two');
  expect(await running('rollcall.service=db')).toBe(database);
});

// https://github.com/moby/buildkit/issues/1981
it('gets a cache from an image that was itself built from one', async () => {
  const output = await deploy('three', '--dry-run');
  expect(output).toContain('COPY index.html');
  expect(output).not.toContain('records out');
});

it('builds and replaces nothing after the server was pruned', async () => {
  await server.run('docker', 'system', 'prune', '--all', '--force');
  await expectNoChange('two');
});

it('builds everything with --rebuild', async () => {
  expect((await deploy('two', '--rebuild', '--dry-run')).match(/send +shop-\w+/g)).toHaveLength(2);
});

describe('a runner that keeps its state builds before the server responds', () => {
  let cwd: string;
  beforeAll(async () => {
    cwd = await stage.directory();
    await deployFrom(cwd, 'kept');
  });

  async function deployLate(code: string, afterBuild: () => Promise<unknown>): Promise<string> {
    const built = async () => (await runner.client.getImage('shop-web').inspect()).Id;
    const before = await built();
    await server.container.pause();
    const building = until('the build', async () => (await built()) !== before).then(afterBuild);
    const [output] = await Promise.all([
      deployFrom(cwd, code),
      building.finally(() => server.container.unpause()),
    ]);
    return output;
  }

  it('and deploys that build', async () => {
    expect(await deployLate('early', async () => {})).toContain('COPY index.html');
    expect(await served()).toBe('early');
  });

  it('and builds again if a file has changed since', async () => {
    await deployLate('outdated', () => writeFile(join(cwd, 'index.html'), 'edited'));
    expect(await served()).toBe('edited');
  });
});
