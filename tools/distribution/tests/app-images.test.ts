import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { Project, prepareImages } from '@rollcall/app-file';
import { type BuildRecord, CliError, type Engine } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { connect, connectTo } from '@rollcall/drivers';
import { dockerTool, RemoteServer, Stage } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ImageSource } from '../../../packages/app-file/src/file/app.ts';
import type { ImageSession } from '../../../packages/app-file/src/images/images.ts';
import { LOGIN, startRegistry } from './registry.ts';

const FOREIGN = process.arch === 'arm64' ? 'amd64' : 'arm64';

let stage: Stage;
let server: RemoteServer;
let local: Engine;
let engine: Engine;
let directory: string;

beforeAll(async () => {
  stage = await Stage.open('images');
  const [started, compose] = await Promise.all([RemoteServer.start(stage), dockerTool('docker-compose')]);
  server = started;
  directory = await stage.directory();
  vi.stubEnv('PATH', [server.bin, dirname(compose), process.env['PATH']].join(delimiter));
  vi.stubEnv('DOCKER_CONFIG', directory);
  [local, engine] = await Promise.all([connect(), connectTo(server.host)]);
  stage.ownImage(`${stage.id}-web`);
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  vi.unstubAllEnvs();
  await stage?.close();
});

type Service = Partial<Omit<ImageSource, 'service'>>;

/** Writes a Dockerfile that copies each file into a layer of its own. */
async function app(files: Record<string, string | Buffer>, lastStep = ''): Promise<Service> {
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  const steps = Object.keys(files).map((name) => `COPY --chmod=755 ${name} /\n`);
  await writeFile(join(directory, 'Dockerfile'), `FROM scratch\n${steps.join('')}${lastStep}\n`);
  return { build: { context: directory } };
}

async function prepare(
  services: Record<string, Service>,
  overrides: Partial<ImageSession> = {},
  recorded: readonly BuildRecord[] = [],
) {
  const file = join(directory, 'compose.yaml');
  const definitions = Object.entries(services).map(([name, { image, build }]) => [name, { image, build }]);
  await writeFile(file, JSON.stringify({ 'x-rollcall': {}, services: Object.fromEntries(definitions) }));
  const progress = recordedProgress();
  const session = {
    progress,
    signal: new AbortController().signal,
    connect: async () => local,
    ...overrides,
  };
  const defaults = { image: undefined, build: undefined, platform: undefined, pull: 'missing' } as const;
  const sources = Object.entries(services).map(([service, given]) => ({ ...defaults, service, ...given }));
  const project = await Project.find({ file: [file] }, session);
  assert(project);
  const site = { name: stage.id, project, engine, containers: new Map(), recorded, rebuilds: false };
  const images = await prepareImages(sources, site, session);
  const output = () => progress.lines.filter((line) => !line.startsWith('waiting')).join('\n');
  return { ...images, name: images.byService.get('web')?.name ?? '', output };
}

async function deliver(services: Record<string, Service>, overrides: Partial<ImageSession> = {}) {
  const images = await prepare(services, overrides);
  await images.deliver();
  return images;
}

describe('a built image', () => {
  it('is shared by identical build sections, and reaches the server only on delivery', async () => {
    const web = await app({ base: randomBytes(2e6), code: 'one' });
    const images = await prepare({ web, jobs: web });
    expect(images.byService.get('jobs')?.name).toBe(images.name);
    expect(images.transfers).toEqual([`send ${stage.id}-web`]);
    expect(await server.shell('docker images --quiet')).toBe('');
    await images.deliver();
    expect(await server.shell('docker images --format {{.Repository}}:{{.Tag}}')).toBe(images.name);

    const again = await deliver({ web, jobs: web });
    expect([again.name, again.transfers, again.output()]).toEqual([images.name, [], '']);
  });

  it('is sent without the layers that the server has, and replaces the previous local build', async () => {
    const base = randomBytes(2e6);
    await deliver({ web: await app({ base, code: 'one' }) });
    const [previous = '', bytes] = [await local.imageId(`${stage.id}-web`), await server.bytesReceived()];
    const { output } = await deliver({ web: await app({ base, code: 'two' }) });
    expect(output()).toMatch(/COPY --chmod=755 code \/\s+sent \S+: 1 of 2 layers, \d kB$/);
    expect((await server.bytesReceived()) - bytes).toBeLessThan(200_000);
    expect(await local.imageId(previous)).toBeUndefined();
  });

  it('resumes after the last finished part of an interrupted transfer', async () => {
    const web = await app({ first: randomBytes(8e6), second: randomBytes(1e6) });
    const interrupt = new AbortController();
    const load = engine.loadImages.bind(engine);
    vi.spyOn(engine, 'loadImages')
      .mockImplementationOnce(load)
      .mockImplementationOnce(async (archive) => {
        archive.once('data', () => interrupt.abort());
        await load(archive);
      });
    const interrupted = await prepare({ web }, { signal: interrupt.signal });
    await expect(interrupted.deliver()).rejects.toMatchObject({ name: 'AbortError' });
    expect(await engine.imageId(interrupted.name)).toBeUndefined();

    expect((await deliver({ web })).output()).toContain('1 of 2 layers, 1.0 MB');
    expect(await server.shell('docker images')).not.toMatch(/partial|<none>/);
  });

  it('is built again after its local base has changed, and whenever that base reads the context', async () => {
    const base = (step: string) => stage.image('base', `FROM scratch\n${step}\n`);
    const web = await app({ code: 'one' });
    await writeFile(
      join(directory, 'Dockerfile'),
      `FROM ${await base('WORKDIR /one')}\nCOPY ["code", "/"]\n`,
    );
    const { builds, name } = await deliver({ web });
    const beforeBuild = vi.fn(async () => {});
    expect((await prepare({ web }, { beforeBuild }, builds)).name).toBe(name);
    expect(beforeBuild).not.toHaveBeenCalled();

    await base('WORKDIR /two\nONBUILD COPY compose.yaml /');
    const changed = await prepare({ web }, {}, builds);
    expect(changed.name).not.toBe(name);
    expect(changed.builds.map(({ inputs }) => inputs)).toEqual([undefined]);
  });

  it("gets another service's image as its base, although that service is unchanged", async () => {
    const image = `${stage.id}-parent`;
    stage.ownImage(image);
    const from = (text: string) => ({ build: { context: directory, dockerfile_inline: `FROM ${text}` } });
    const parent = from('scratch\nWORKDIR /parent');
    const { builds } = await deliver({ web: from(`${image}\nWORKDIR /one`), parent });
    await local.removeImage(image);
    const { transfers } = await prepare({ web: from(`${image}\nWORKDIR /two`), parent }, {}, builds);
    expect(transfers).toEqual([`send ${stage.id}-web`]);
  });

  it('fails with the output of the build', async () => {
    await expect(prepare({ web: await app({}, 'COPY absent /') })).rejects.toMatchObject({
      code: 'BUILD_FAILED',
      advice: expect.arrayContaining([expect.stringMatching(/absent.*not found/)]),
    });
  });

  it('is built on the server if this machine has no engine', async () => {
    const connect = () => Promise.reject(new CliError('ENGINE_ABSENT', 'no engine'));
    const { name, transfers } = await deliver({ web: await app({ code: 'remote' }) }, { connect });
    expect(transfers).toEqual([]);
    expect(await engine.imageId(name)).toBeDefined();
  });
});

describe('a server of another architecture', () => {
  it('gets an image that is built for it', async () => {
    vi.spyOn(engine, 'architecture').mockResolvedValue(FOREIGN);
    const { name } = await deliver({ web: await app({ code: 'foreign' }) });
    expect(await engine.imageContent(name)).toMatchObject({ architecture: FOREIGN });
  });

  it('gets only its own of several platforms', async () => {
    vi.spyOn(engine, 'architecture').mockResolvedValue(FOREIGN);
    const build = { ...(await app({ code: 'both' })).build, platforms: ['linux/amd64', 'linux/arm64/v8'] };
    const { name } = await deliver({ web: { build } });
    expect(await engine.imageContent(name)).toMatchObject({ architecture: FOREIGN });
  });

  it('does the build if this machine cannot run one of its steps', async () => {
    vi.spyOn(local, 'architecture').mockResolvedValue(FOREIGN);
    const progress = recordedProgress();
    const web = await app({ program: 'no machine can run this' }, 'RUN ["/program"]');
    await expect(prepare({ web }, { progress })).rejects.toMatchObject({ code: 'BUILD_FAILED' });
    expect(progress.lines.join('')).toMatch(/building web on ssh:\/\/server.*exec format error/s);
  });

  it('rejects an image that was built locally for this machine', async () => {
    vi.spyOn(engine, 'architecture').mockResolvedValue(FOREIGN);
    const image = await stage.image('native', 'FROM scratch\nWORKDIR /native\n');
    await expect(prepare({ web: { image } })).rejects.toMatchObject({ code: 'IMAGE_UNFIT' });
  });
});

it('sends an image that was built locally whenever it has changed, and never pulls it', async () => {
  const pull = vi.spyOn(engine, 'pullImage');
  for (const version of ['one', 'two']) {
    const image = await stage.image('own', `FROM scratch\nWORKDIR /${version}\n`);
    const web = { image, pull: 'always' } as const;
    await deliver({ web });
    expect(await engine.finishedImage(image)).toMatchObject({ config: { WorkingDir: `/${version}` } });
    expect((await prepare({ web })).transfers).toEqual([]);
  }
  expect(pull).not.toHaveBeenCalled();
});

describe('a private registry', () => {
  let registry: string;
  let image: string;

  beforeAll(async () => {
    registry = await startRegistry(stage, { requiresLogin: true });
    image = `${registry}/shop:1`;
    stage.ownImage(image);
  });

  async function logIn(): Promise<void> {
    const auth = Buffer.from(`${LOGIN.username}:${LOGIN.password}`).toString('base64');
    await writeFile(join(directory, 'config.json'), JSON.stringify({ auths: { [registry]: { auth } } }));
  }

  /** Until the end of the test, the server reaches the registry under the same address as this machine. */
  async function openTunnel(): Promise<void> {
    const tunnel = spawn('ssh', ['-R', `${registry}:${registry}`, 'server', 'echo ready; cat']);
    await once(tunnel.stdout, 'data');
    onTestFinished(async () => {
      tunnel.kill();
      await once(tunnel, 'exit');
    });
  }

  it("carries a built image, with the user's credentials", async () => {
    await openTunnel();
    const web = { ...(await app({ code: 'published' })), image };
    await expect(deliver({ web })).rejects.toMatchObject({
      advice: [expect.stringContaining('docker login')],
    });
    await logIn();
    const { name, output } = await deliver({ web });
    expect(output()).toBe(`pushed ${image}\npulled ${image}`);
    expect(await engine.imageId(name)).toBeDefined();
  });

  it('is bypassed if the server cannot reach it and this machine has the image', async () => {
    const { transfers, output } = await deliver({ web: { image } });
    expect(transfers).toEqual([`pull ${image}`]);
    expect(output()).toContain(`sent ${image}`);
    expect((await prepare({ web: { image } })).transfers).toEqual([]);
  });
});
