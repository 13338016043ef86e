import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError, type Engine, type EngineContainer, type LocalImage } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { writeSources } from '@rollcall/images';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { VERSION } from '../version.ts';
import { obtainImage, ownBaseImage, ownImage } from './obtain.ts';

afterEach(() => vi.unstubAllEnvs());

function image(id: string, version = VERSION, title = 'rollcall/webapp'): LocalImage {
  const Labels = { 'org.opencontainers.image.title': title, 'org.opencontainers.image.version': version };
  return { id, config: { Labels } };
}

/** An engine with these images, and a registry with those. */
function engineWith(
  images: Record<string, LocalImage>,
  registry: Record<string, LocalImage> = {},
  containers: Partial<EngineContainer>[] = [],
) {
  const all = new Map(Object.entries(images));
  const engine: Partial<Engine> = {
    host: 'unix:///fake',
    finishedImage: async (name) => all.get(name),
    imageId: async (name) => all.get(name)?.id,
    buildCarried: async (_directory, name) => void all.set(name, image('built')),
    containers: async () => containers.map((each) => ({ labels: {}, ...each }) as EngineContainer),
    pullImage: async (reference) => {
      const found = registry[reference];
      if (!found) throw new CliError('ENGINE_FAILED', `the engine could not pull ${reference}: not found`);
      all.set(reference, found);
    },
    tagImage: async (from, to) => {
      const found = all.get(from);
      if (found) all.set(to, found);
    },
    removeImage: async (name) => void all.delete(name),
  };
  return { engine: engine as Engine, all };
}

const host = { progress: recordedProgress() };
const webapp = 'rollcall/webapp';
const published = `registry.example.com/${webapp}:${VERSION}`;

describe('an image of Rollcall', () => {
  it('is the one that the engine has, in the version of the command', async () => {
    const { engine } = engineWith({ [webapp]: image('present') });
    expect(await ownImage(engine, webapp, host)).toBe('present');
    expect(await obtainImage(engine, webapp, host)).toBe('present');
  });

  it('is pulled from the registry, and has its own name only', async () => {
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    const { engine, all } = engineWith({}, { [published]: image('pulled') });
    expect(await ownImage(engine, webapp, host)).toBe('pulled');
    expect([...all.keys()]).toEqual([webapp]);
  });

  it.each([
    ['another version', image('odd', '0.0.1'), `is version 0.0.1, not ${VERSION}`],
    ['another image', image('odd', VERSION, 'rollcall/haproxy'), 'is not rollcall/webapp'],
  ])('is rejected when the registry has %s under its name', async (_, odd, words) => {
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    const { engine, all } = engineWith({}, { [published]: odd });
    await expect(ownImage(engine, webapp, host)).rejects.toMatchObject({
      code: 'IMAGE_ABSENT',
      advice: [`${published} ${words}.`, expect.stringContaining('ROLLCALL_REGISTRY')],
    });
    expect([...all.keys()]).toEqual([]);
  });

  it('is built from what the package carries where no registry has it', async () => {
    const imageSources = await mkdtemp(join(tmpdir(), 'rollcall-'));
    onTestFinished(() => rm(imageSources, { recursive: true }));
    const source = { tag: webapp, context: new Map(), labels: {}, revision: {} };
    await writeSources(imageSources, [source]);
    const { engine } = engineWith({});
    const progress = recordedProgress();
    const carrying = { imageSources, progress };
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    expect(await ownImage(engine, webapp, carrying)).toBe('built');
    expect(progress.lines.join('')).toContain(`could not pull ${published}: not found`);
    await expect(ownImage(engine, 'rollcall/absent', carrying)).rejects.toThrow('no image "rollcall/absent"');
  });

  it('of another version stays while there are clusters, and is replaced by an upgrade', async () => {
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    const cluster = { imageId: 'x', labels: { 'rollcall.cluster': 'rollcall' } };
    const images = { [webapp]: image('old', '0.0.1') };
    const { engine } = engineWith(images, { [published]: image('new') }, [cluster]);
    expect(await ownImage(engine, webapp, host)).toBe('old');
    expect(await obtainImage(engine, webapp, host)).toBe('new');
  });

  it.each([
    ['is new', [], 'own'],
    ["runs the command's version", [VERSION], 'own'],
    ['has not been upgraded', ['0.0.1'], 'installed'],
  ])('that another app has installed, for an app that %s', async (_, versions, expected) => {
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    const spec = JSON.stringify({ image: 'ha', env: {}, published: { bind: 'all', http: 80, stats: 1936 } });
    const balancers = versions.map((version) => ({
      labels: {
        ...image('ha', version, 'rollcall/haproxy').config.Labels,
        'rollcall.cluster': 'blog',
        'rollcall.spec': spec,
      },
    }));
    const containers = [{ labels: { 'rollcall.cluster': 'shop' } }, ...balancers];
    const { engine } = engineWith(
      { [webapp]: image('installed', '0.0.1') },
      { [published]: image('own') },
      containers,
    );
    expect(await ownImage(engine, webapp, { ...host, app: 'blog' })).toBe(expected);
  });

  it('of another version is replaced when nothing runs but the lock of this command', async () => {
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    const lock = { imageId: 'old', labels: { 'rollcall.lock': '{}' } };
    const { engine } = engineWith({ [webapp]: image('old', '0.0.1') }, { [published]: image('new') }, [lock]);
    expect(await ownImage(engine, webapp, host)).toBe('new');
  });

  it('of another version is reported when a build uses it', async () => {
    const { engine } = engineWith({ [webapp]: image('old', '0.0.1') }, {}, [{ imageId: 'old' }]);
    const progress = recordedProgress();
    await ownBaseImage(engine, webapp, { progress });
    expect(progress.lines.join('')).toContain('the outdated rollcall/webapp 0.0.1 at unix:///fake');
  });

  it('of another version is used where no other can be had', async () => {
    const { engine } = engineWith({ [webapp]: image('old', '0.0.1') });
    expect(await ownImage(engine, webapp, host)).toBe('old');
  });
});

describe('an image of the same version', () => {
  const from = (sources: string): LocalImage => ({
    id: sources,
    config: { Labels: { ...image('').config.Labels, 'rollcall.sources': sources } },
  });

  async function expecting(sources: string) {
    const imageSources = await mkdtemp(join(tmpdir(), 'rollcall-'));
    onTestFinished(() => rm(imageSources, { recursive: true }));
    await writeFile(
      join(imageSources, 'labels.json'),
      JSON.stringify({ [webapp]: from(sources).config.Labels }),
    );
    vi.stubEnv('ROLLCALL_REGISTRY', 'registry.example.com');
    return { ...host, imageSources };
  }

  it.each([
    ['other', from('aa')],
    ['unknown', image('old')],
  ])('is replaced if it has %s sources', async (_, old) => {
    const { engine } = engineWith({ [webapp]: old }, { [published]: from('bb') });
    expect(await obtainImage(engine, webapp, await expecting('bb'))).toBe('bb');
  });

  it('is taken from neither a registry nor the local engine if it has other sources', async () => {
    const architecture = async () => 'amd64';
    const server = {
      ...engineWith({}, { [published]: from('aa') }).engine,
      host: 'ssh://server',
      architecture,
    };
    const imageContent = async () => ({ digest: 'local', architecture: 'amd64' });
    const connect = async () => ({
      ...engineWith({ [webapp]: from('aa') }).engine,
      architecture,
      imageContent,
    });
    await expect(obtainImage(server, webapp, { ...(await expecting('bb')), connect })).rejects.toMatchObject({
      code: 'IMAGE_ABSENT',
      advice: expect.arrayContaining([`${published} is version ${VERSION}+aa, not ${VERSION}+bb.`]),
    });
  });
});

describe('a server that lacks an image', () => {
  it.each([
    ['has another architecture', { architecture: 'arm64', version: VERSION }],
    ['has another version that cannot be replaced', { architecture: 'amd64', version: '0.0.1' }],
  ])('does not get it from a local engine that %s', async (_, { architecture, version }) => {
    const server = { ...engineWith({}).engine, host: 'ssh://server', architecture: async () => 'amd64' };
    const local = {
      ...engineWith({ [webapp]: image('local', version) }).engine,
      architecture: async () => architecture,
      imageContent: async () => ({ digest: 'local', architecture }),
    };
    await expect(ownImage(server, webapp, { ...host, connect: async () => local })).rejects.toMatchObject({
      code: 'IMAGE_ABSENT',
      message: expect.stringContaining('ssh://server'),
    });
  });
});
