import type { Engine, ImageConfig, Recipe } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { expect, it, vi } from 'vitest';
import { nodeImage, wrap } from './node-image.ts';

interface FakeImage {
  readonly id: string;
  readonly config: ImageConfig;
  readonly digest: string;
  readonly architecture: string;
  /** The last step first. */
  readonly history: readonly string[];
}

/** An engine with these images, each with its name as its ID and content. */
function engineWith(images: Record<string, ImageConfig>) {
  const all = new Map<string, FakeImage>();
  const built: string[] = [];
  const put = (name: string, more: Partial<FakeImage>) =>
    all.set(name, { id: name, digest: name, config: {}, architecture: 'amd64', history: [], ...more });
  const find = (name: string) => all.get(name) ?? [...all.values()].find(({ id }) => id === name);
  for (const [name, config] of Object.entries({ 'rollcall/runtime': {}, ...images })) put(name, { config });
  const engine: Partial<Engine> = {
    host: 'unix:///fake',
    architecture: async () => 'amd64',
    imageId: async (name) => find(name)?.id,
    hasRuntime: async (name) => name.startsWith('rollcall/') || find(name)?.config.Labels !== undefined,
    finishedImage: async (name) => find(name),
    imageContent: async (name) => find(name),
    imageHistory: async (name) => [...(find(name)?.history ?? [])],
    images: async () =>
      [...all].map(([name, { id, config }]) => ({
        id,
        names: [name],
        labels: config.Labels ?? {},
        createdAt: new Date(0),
      })),
    buildImage: async (tag: string, { dockerfile }: Recipe, Labels) => {
      put(tag, { config: { Labels }, history: dockerfile.trim().split('\n').reverse() });
      built.push(tag);
      return tag;
    },
  };
  /** This is equivalent to `FROM parent` with one more step. */
  const derive = (name: string, parent: string) => {
    const { config = {}, history = [] } = find(parent) ?? {};
    put(name, { id: `own ${name}`, config, history: ['ENV A=1', ...history] });
  };
  return { engine: engine as Engine, put, derive, built };
}

const shop = { Cmd: ['gunicorn', 'app'], ExposedPorts: { '8000/tcp': {} } };
const host = { progress: recordedProgress() };
const options = { commandFor: (port: unknown) => `--port ${port}`, host };

it.each([
  ['shop', 'shop:node'],
  ['shop:2', 'shop:2-node'],
  ['registry.example.com:5000/shop', 'registry.example.com:5000/shop:node'],
  [`sha256:${'ab'.repeat(32)}`, 'rollcall-node:abababababab'],
])('of %s it makes %s', async (name, tag) => {
  const { engine } = engineWith({ [name]: shop });
  expect(await wrap(engine, name, options)).toEqual({ id: tag, tag, isReused: false });
});

it('keeps the image with the backup tools apart from the one with the runtime, and follows rollcall/backup', async () => {
  const { engine, put, built } = engineWith({ shop, 'rollcall/backup': {} });
  const wrapBoth = async () => {
    await nodeImage(engine, { image: 'shop', env: {} }, host);
    await nodeImage(engine, { image: 'shop', env: {}, hasBackupTools: true }, host);
  };
  await wrapBoth();
  await wrapBoth();
  put('rollcall/backup', { id: 'new', digest: 'new' });
  await wrapBoth();
  expect(built).toEqual(['shop:node', 'shop:backup-node', 'shop:backup-node']);
});

it('makes an image once', async () => {
  const { engine, built } = engineWith({ shop });
  await wrap(engine, 'shop', options);
  expect(await wrap(engine, 'shop', options)).toMatchObject({ isReused: true });
  await wrap(engine, 'shop', { ...options, port: 9000 });
  expect(built).toEqual(['shop:node', 'shop:node']);
});

it('makes a wrapped image again when the runtime has changed, and none that is built on it', async () => {
  const { engine, put, derive, built } = engineWith({ shop });
  await wrap(engine, 'shop', options);
  derive('built-on-it', 'shop:node');
  const use = (image: string) => nodeImage(engine, { image, env: {} }, host);
  await use('shop:node');
  expect(built).toEqual(['shop:node']);
  put('rollcall/runtime', { id: 'new', digest: 'new' });
  // A fully cached rebuild has deleted the image that was wrapped.
  put('shop', { id: 'rebuilt', config: shop });
  for (const image of ['built-on-it', 'shop:node', 'shop:node']) await use(image);
  expect(built).toEqual(['shop:node', 'shop:node']);
});

it.each<[string, ImageConfig, string]>([
  ['exposes no port', { Cmd: ['x'] }, 'exposes no port'],
  [
    'exposes several',
    { Cmd: ['x'], ExposedPorts: { '80/tcp': {}, '443/tcp': {} } },
    'exposes several ports: 80, 443',
  ],
  ['runs nothing', { ExposedPorts: { '80/tcp': {} } }, 'has no command'],
])('rejects an image that %s', async (_, config, words) => {
  const { engine, built } = engineWith({ odd: config });
  await expect(wrap(engine, 'odd', options)).rejects.toThrow(words);
  expect(built).toEqual([]);
});

it('uses an image with a runtime unchanged, and wraps any other, which it reports once', async () => {
  const { engine } = engineWith({ 'rollcall/webapp': {}, quiet: { Cmd: ['x'] } });
  const host = { progress: recordedProgress() };
  expect(await nodeImage(engine, { image: 'rollcall/webapp', env: {} }, host)).toBe('rollcall/webapp');
  expect(host.progress.lines).toEqual([]);
  const quiet = { image: 'quiet', env: { ROLLCALL_PORT: '8000' } };
  expect(await nodeImage(engine, quiet, host)).toBe('quiet:node');
  expect(await nodeImage(engine, quiet, host)).toBe('quiet:node');
  expect(host.progress.lines).toEqual([expect.stringContaining('as quiet:node')]);
  await expect(nodeImage(engine, { image: 'quiet', env: {} }, host)).rejects.toMatchObject({
    message: expect.stringContaining("cannot determine the app's port"),
    advice: [
      'Specify the port, as in `rollcall up --image quiet -e ROLLCALL_PORT=8000`.',
      expect.stringContaining('`rollcall up --image quiet -e ROLLCALL_PORT=none`'),
    ],
  });
  expect(await nodeImage(engine, { image: 'quiet', env: { ROLLCALL_PORT: 'none' } }, host)).toBe(
    'quiet:node',
  );
});

it('reuses the wrapped image after a fully cached rebuild, but not after a change', async () => {
  const { engine, put } = engineWith({ shop });
  await wrap(engine, 'shop', options);
  put('shop', { id: 'cached', config: shop });
  expect(await wrap(engine, 'shop', options)).toMatchObject({ isReused: true });
  put('shop', { id: 'changed', digest: 'changed', config: shop });
  expect(await wrap(engine, 'shop', options)).toMatchObject({ isReused: false });
});

it('wraps an image once for a web service and its worker', async () => {
  const { engine, built } = engineWith({ shop });
  await Promise.all(
    [{}, { ROLLCALL_PORT: 'none' }].map((env) => nodeImage(engine, { image: 'shop', env }, host)),
  );
  expect(built).toEqual(['shop:node']);
});

it.each<[string, (fake: ReturnType<typeof engineWith>) => unknown]>([
  ['an unrelated image', ({ put }) => put('shop:node', {})],
  ['another wrapped app', ({ engine }) => wrap(engine, 'other', { ...options, tag: 'shop:node' })],
  [
    'an image built on the wrapped one',
    async ({ engine, derive }) => {
      await wrap(engine, 'shop', options);
      derive('shop:node', 'shop:node');
    },
  ],
])('does not take the default name from %s', async (_, occupy) => {
  const fake = engineWith({ shop, other: shop });
  fake.put('shop', { config: shop, digest: 'cd'.repeat(32) });
  await occupy(fake);
  await expect(wrap(fake.engine, 'shop', options)).rejects.toMatchObject({ code: 'NAME_TAKEN' });
  expect(await nodeImage(fake.engine, { image: 'shop', env: {} }, host)).toBe('rollcall-node:cdcdcdcdcdcd');
});

it('replaces an image that version 0.1.0 wrapped', async () => {
  const { engine, put, built } = engineWith({ shop });
  const steps = ['ENTRYPOINT ["/opt/rollcall/init"]', 'CMD []'];
  const label = JSON.stringify(['sha256:1', 'sha256:2', `${steps.join('\n')}\n`, 'shop:node']);
  put('shop:node', { config: { Labels: { 'rollcall.wrapped': label } }, history: steps.toReversed() });
  await nodeImage(engine, { image: 'shop', env: {} }, host);
  expect(built).toEqual(['shop:node']);
});

/** The same runtime and inputs, but the label of a version that let the builder contact Docker Hub. */
async function engineWithEarlierWrap() {
  const fake = engineWith({ shop });
  await wrap(fake.engine, 'shop', options);
  const image = JSON.stringify(await fake.engine.finishedImage('shop:node'));
  fake.put('shop:node', JSON.parse(image.replace('hasLocalRuntime', 'other')));
  return fake;
}

it.each(['shop', 'shop:node'])('does not reuse an earlier wrap for %s', async (image) => {
  const { engine, built } = await engineWithEarlierWrap();
  await nodeImage(engine, { image, env: {} }, host);
  expect(built).toEqual(['shop:node', 'shop:node']);
});

it('warns about an earlier wrap whose original is gone', async () => {
  const { engine, put } = await engineWithEarlierWrap();
  put('shop', { id: 'newer', digest: 'newer' });
  const progress = { ...recordedProgress(), warn: vi.fn() };
  const withoutOriginal = {
    ...engine,
    imageId: async (name: string) => (name === 'shop' ? undefined : name),
  };
  await nodeImage(withoutOriginal, { image: 'shop:node', env: {} }, { progress });
  expect(progress.warn).toHaveBeenCalledWith(
    expect.stringContaining('may contain a runtime from Docker Hub'),
  );
});

it.each([
  ['shop', 'shop'],
  ['rollcall/runtime', 'the Rollcall runtime'],
])('warns when %s is built for another architecture', async (name, title) => {
  const { engine, put } = engineWith({ shop });
  put(name, { config: shop, architecture: 'arm64' });
  const progress = recordedProgress();
  await wrap(engine, 'shop', { ...options, host: { progress } });
  expect(progress.lines.join()).toContain(
    `Warning: ${title} is built for arm64, but the engine runs on amd64`,
  );
});

it('names the service in the command that sets the port', async () => {
  const { engine } = engineWith({ quiet: { Cmd: ['x'] } });
  const spec = { image: 'quiet', env: {}, service: 'shop' };
  await expect(nodeImage(engine, spec, { progress: recordedProgress() })).rejects.toMatchObject({
    advice: expect.arrayContaining([expect.stringContaining('up --service shop --image quiet')]),
  });
});
