/** Prunes engines that the tests start themselves. The two image stores remove different tags from an image in use. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import {
  AMPLE_TIME,
  dockerTool,
  hostImage,
  NestedEngine,
  newestEngineOptions,
  request,
  Stage,
  until,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { workspace } from './packed.ts';

const ROLLCALL = join(workspace, 'packages', 'cli', 'bin', 'rollcall.js');
const QUICKLY = ['--ready-limit', '600', '--watch', '0'];
const PORTS = { shop: 8080, staging: 8090 };
type App = keyof typeof PORTS;

/** An image without the runtime that responds with its version. */
const dockerfile = (version: string) => `FROM scratch
COPY --from=rollcall/haproxy /opt/rollcall/bin/busybox /bin/busybox
RUN ["busybox", "sh", "-c", "busybox mkdir /srv && echo -n ${version} > /srv/index.html"]
EXPOSE 8000
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/srv"]
`;

describe.each(['classic', 'containerd'])('with the %s image store', (store) => {
  let stage: Stage;
  let host: NestedEngine;
  let directory: string;
  const docker = (...words: string[]) => host.run('docker', ...words);
  const database = () => docker('ps', '--quiet', '--filter', 'label=rollcall.service=db');
  const served = async () => (await request(`http://127.0.0.1:${host.container.port(PORTS.shop)}/`)).text();

  async function rollcall(app: App, ...words: string[]): Promise<string> {
    const plugins = dirname(await dockerTool('docker-compose'));
    const tools = { DOCKER_CONFIG: dirname(plugins), PATH: [plugins, process.env['PATH']].join(delimiter) };
    const options = { cwd: directory, env: { ...process.env, ...tools, DOCKER_HOST: host.address } };
    const line = [ROLLCALL, ...words, '--yes', '--file', `${app}.yaml`];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, line, options);
    return stderr + stdout;
  }

  async function build(tag: string, text: string): Promise<void> {
    await host.container.writeFiles({ '/context/Dockerfile': text });
    await docker('build', '--quiet', '--tag', tag, '/context');
  }

  async function deploy(name: App, version: string, swarm = false): Promise<string> {
    await build('app', dockerfile(version));
    const web = {
      image: 'app',
      pull_policy: 'never',
      scale: 1,
      environment: AMPLE_TIME,
      'x-rollcall': { port: 8000, route: '/' },
    };
    const db = { image: 'db', pull_policy: 'never', volumes: ['data:/data'], stop_signal: 'SIGKILL' };
    const app = name === 'shop' ? { services: { web, db }, volumes: { data: {} } } : { services: { web } };
    const ports = { bind: '0.0.0.0', http: PORTS[name], stats: PORTS[name] + 1 };
    await writeFile(
      join(directory, `${name}.yaml`),
      JSON.stringify({ name, ...app, 'x-rollcall': { ...ports, swarm } }),
    );
    return await rollcall(name, 'deploy', ...QUICKLY);
  }

  async function provideImages(): Promise<void> {
    await host.load(await stage.docker.getImages({ names: ['rollcall/haproxy', 'rollcall/runtime'] }));
    await build('db', `${dockerfile('db')}VOLUME /data\n`);
  }

  beforeAll(async () => {
    stage = await Stage.open('prune');
    directory = await stage.directory();
    const options =
      store === 'classic' ? { image: await hostImage(stage) } : await newestEngineOptions(stage);
    host = await NestedEngine.start(stage, { ...options, ports: [PORTS.shop] });
    await provideImages();
  });
  afterAll(() => stage?.close());

  it('deploys after a prune, and leaves the database running although its image may have lost its name', async () => {
    for (const version of ['one', 'two']) await deploy('shop', version);
    const before = await database();
    await docker('image', 'prune', '--all', '--force');
    for (const name of ['rollcall/runtime', ...(store === 'classic' ? ['app', 'db'] : [])])
      await expect(docker('image', 'inspect', name)).rejects.toThrow('No such image');
    expect(await deploy('shop', 'three')).not.toMatch(/\bdb (was rebuilt|has data)/);
    expect(await database()).toBe(before);
  });

  it('pins three releases and the database, without creating volumes', async () => {
    const pins = await host.client.listContainers({ all: true, filters: { label: ['rollcall.pin=shop'] } });
    expect(pins.map(({ Mounts }) => Mounts.filter(({ Type }) => Type === 'volume'))).toEqual([
      [],
      [],
      [],
      [],
    ]);
  });

  // https://github.com/basecamp/kamal/issues/1922
  it('keeps them when another app with the same image cleans up', async () => {
    const pins = () => docker('ps', '--all', '--quiet', '--filter', 'label=rollcall.pin');
    const before = await pins();
    await deploy('staging', 'one');
    await rollcall('staging', 'down');
    expect(await pins()).toBe(before);
  });

  // https://github.com/basecamp/kamal/pull/270
  it('rolls that deploy back, then further back and forward after another prune, and leaves the database running', async () => {
    const before = await database();
    expect(await rollcall('shop', 'rollback', ...QUICKLY)).not.toMatch(/\bdb has data|could not/);
    expect(await served()).toBe('two');
    await docker('system', 'prune', '--all', '--force', '--filter', 'label!=rollcall.pin');
    await rollcall('shop', 'rollback', ...QUICKLY);
    expect(await served()).toBe('one');
    await rollcall('shop', 'rollback', '3', ...QUICKLY);
    expect(await served()).toBe('three');
    expect(await database()).toBe(before);
  });

  it("upgrades the nodes' runtime after those prunes, and removes the old one", async () => {
    const runtimes = () => docker('volume', 'ls', '--quiet', '--filter', 'name=rollcall.runtime');
    const before = await runtimes();
    await build('rollcall/haproxy', 'FROM rollcall/haproxy\nCOPY Dockerfile /opt/newer\n');
    expect(await rollcall('shop', 'upgrade', ...QUICKLY)).toContain('another Rollcall runtime');
    expect((await runtimes()).split('\n')).toEqual([expect.not.stringContaining(before)]);
    expect(await served()).toBe('three');
    expect(await rollcall('shop', 'upgrade', ...QUICKLY)).toContain('no changes');
  });

  it('leaves no container, volume or tag after down', async () => {
    await rollcall('shop', 'down', '--volumes');
    expect(await docker('ps', '--all', '--quiet')).toBe('');
    expect(await docker('volume', 'ls', '--quiet')).toBe('');
    expect(await docker('images', '--format', '{{.Repository}}')).not.toMatch(/rollcall-(kept|release)/);
  });

  // https://github.com/caprover/caprover/issues/180
  it('lets a Swarm restart a task after a prune, and roll back', async () => {
    const task = () => docker('ps', '--quiet', '--filter', 'label=rollcall.service=web');
    const untilServed = (version: string) => until(version, served, { accept: (text) => text === version });
    await provideImages();
    await docker('swarm', 'init', '--dispatcher-heartbeat', '30s');
    for (const version of ['one', 'two']) await deploy('shop', version, true);
    await docker('container', 'prune', '--force', '--filter', 'label!=rollcall.pin');
    await docker('image', 'prune', '--all', '--force');
    await docker('rm', '--force', ...(await task()).split('\n'));
    await untilServed('two');
    await rollcall('shop', 'rollback', ...QUICKLY);
    await untilServed('one');
  });
});
