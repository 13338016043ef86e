import { CliError, type Engine } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { type Compose, parseArchitecture } from '@rollcall/drivers';
import { describe, expect, it, vi } from 'vitest';
import type { ImageSource } from '../file/app.ts';
import type { Project } from '../file/project.ts';
import { prepareImages } from './images.ts';

const IMAGE = 'ghcr.io/acme/shop:1';
const BUILT = { image: IMAGE, build: { dockerfile_inline: 'FROM scratch' } };
/** The ID of an image for arm64. */
const FOREIGN = 'foreign';

/** @param images the ID of each name */
function fakeEngine(host: string, images: Record<string, string>, hasDigest = false) {
  return {
    host,
    architecture: async () => 'amd64',
    imageId: async (name: string) => images[name],
    finishedImage: async (name: string) => images[name] && { id: images[name], config: {} },
    imageContent: async (name: string) =>
      images[name] && { digest: 'a'.repeat(64), architecture: images[name] === FOREIGN ? 'arm64' : 'amd64' },
    shellArchitecture: async () => 'arm64',
    isImageComplete: async () => true,
    containers: async () => [{ state: 'running', imageId: 'running' }],
    imageOrigin: async () => 'registry',
    images: async () => [{ id: 'old', names: [], hasDigest }],
    pushImage: vi.fn(async () => {}),
    pullImage: vi.fn(async (name: string) => void Object.assign(images, { [name]: 'new' })),
    tagImage: vi.fn(),
    removeUnusedImage: vi.fn(),
  };
}

/** This machine has an earlier image of that name. */
async function prepare(
  given: Partial<ImageSource>,
  { onServer = {}, wasPulled = false, localArchitecture = 'amd64', failures = [] as string[] } = {},
) {
  const onLocal = { [given.image ?? IMAGE]: 'old', old: 'old', 'rollcall/debian:trixie': 'debian' };
  const [local, server] = [fakeEngine('local', onLocal, wasPulled), fakeEngine('server', onServer)];
  local.architecture = async () => localArchitecture;
  const build = vi.fn(async () => void Object.assign(onLocal, { [IMAGE]: 'new' }));
  for (const advice of failures)
    build.mockRejectedValueOnce(new CliError('BUILD_FAILED', 'the build failed', { advice }));
  const services = {
    parent: { build: { additional_contexts: { base: 'service:base' } } },
    base: { build: { dockerfile_inline: 'FROM rollcall/webapp:1.0' } },
  };
  const run = async () => JSON.stringify({ name: 'shop', services });
  const compose: Compose = { build, run, withEngineBuilder: () => compose } as unknown as Compose;
  const source = {
    service: 'web',
    image: IMAGE,
    build: undefined,
    platform: undefined,
    pull: 'missing',
  } as const;
  const progress = recordedProgress();
  const images = await prepareImages(
    [{ ...source, ...given }],
    {
      name: 'shop',
      project: { compose, files: [] } as unknown as Project,
      engine: server as unknown as Engine,
      containers: new Map(),
      recorded: [],
      rebuilds: false,
    },
    {
      progress,
      signal: new AbortController().signal,
      connect: async () => local as unknown as Engine,
    },
  );
  return { ...images, local, server, build, progress };
}

it.each([
  ['linux/x86_64', 'amd64'],
  ['Linux/AARCH64/v8', 'arm64'],
  ['arm64', 'arm64'],
  ['linux', undefined],
  [undefined, undefined],
])('the platform %s has the architecture %s', (platform, architecture) => {
  expect(parseArchitecture(platform)).toBe(architecture);
});

it('builds for an alias of an architecture', async () => {
  const platform = 'linux/x86_64';
  const { build } = await prepare({ ...BUILT, platform });
  expect(build.mock.calls).toMatchObject([['web', { platform }, expect.anything()]]);
});

it.each([
  [false, [['old']]],
  [true, []],
])(
  'removes the previous image only on delivery, and unless it was pulled (%s)',
  async (wasPulled, removals) => {
    const { local, deliver } = await prepare(BUILT, { wasPulled });
    expect(local.removeUnusedImage).not.toHaveBeenCalled();
    await deliver();
    expect(local.removeUnusedImage.mock.calls).toEqual(removals);
  },
);

it.each([
  [{}, [[IMAGE]]],
  [{ [IMAGE]: 'old' }, []],
])("removes the registry's name from the server unless it was there (%j)", async (onServer, removals) => {
  const { server, deliver } = await prepare(BUILT, { onServer });
  await deliver();
  expect(server.removeUnusedImage.mock.calls).toEqual(removals);
});

it.each([
  { dockerfile_inline: 'FROM rollcall/webapp', pull: true },
  { dockerfile_inline: 'FROM rollcall/webapp:1.0' },
  { dockerfile_inline: 'FROM docker.io/rollcall/webapp@sha256:1' },
  { dockerfile_inline: 'FROM rollcall/$NAME' },
  { dockerfile_inline: 'FROM parent', additional_contexts: { parent: 'service:parent' } },
  { dockerfile_inline: 'FROM rollcall-release/shop:1' },
  { dockerfile_inline: 'FROM --platform=linux/arm64 rollcall/debian:trixie' },
])("rejects a build that would pull one of Rollcall's images: %j", async (build) => {
  await expect(prepare({ build })).rejects.toThrow('from Docker Hub');
});

it.each([
  { dockerfile_inline: 'FROM rollcall/debian:trixie' },
  { dockerfile_inline: 'FROM rollcall/debian:trixie', platforms: ['linux/amd64', 'linux/arm64'] },
  { dockerfile_inline: 'FROM alpine', pull: true },
])('accepts the build %j', async (build) => {
  expect((await prepare({ build })).transfers).toHaveLength(1);
});

it("rejects `platforms` that lack the server's", async () => {
  await expect(prepare({ build: { platforms: ['linux/arm64'] } })).rejects.toThrow('server needs amd64');
});

describe('an image for another architecture than that of the server', () => {
  it('is rejected after its pull, and pulled again by the next deploy', async () => {
    const onServer = {};
    const { server, deliver } = await prepare({}, { onServer });
    server.pullImage.mockImplementation(async (name) => void Object.assign(onServer, { [name]: FOREIGN }));
    await expect(deliver()).rejects.toThrow('is built for arm64, but server needs amd64');
    expect((await prepare({}, { onServer })).transfers).toEqual([`pull ${IMAGE}`]);
  });

  it('is rejected as the base of a build, which the builder labels as fitting', async () => {
    const preparing = prepare(BUILT, { localArchitecture: 'arm64', onServer: { [IMAGE]: 'new' } });
    await expect(preparing).rejects.toThrow('the base image of web is built for arm64, not amd64');
  });

  it('is accepted if the server already runs that architecture', async () => {
    expect((await prepare({}, { onServer: { [IMAGE]: FOREIGN, running: FOREIGN } })).transfers).toEqual([]);
  });

  it('is accepted with a warning if the file specifies its platform', async () => {
    const { transfers, progress } = await prepare(
      { platform: 'linux/arm64' },
      { onServer: { [IMAGE]: FOREIGN } },
    );
    expect(transfers).toEqual([]);
    expect(progress.lines.join()).toContain('server runs on amd64');
  });
});

it('never ships an image that is named by its digest', async () => {
  await expect(prepare({ image: 'postgres:16@sha256:1', pull: 'never' })).rejects.toMatchObject({
    code: 'IMAGE_ABSENT',
  });
});

it('repeats a build only if Docker has lost a snapshot, and only once', async () => {
  const lost =
    'failed to prepare extraction snapshot "extract-1": parent snapshot sha256:2f3a does not exist: not found';
  expect((await prepare(BUILT, { failures: [lost] })).build).toHaveBeenCalledTimes(2);
  for (const failures of [[lost, lost], ['exit code: 1']])
    await expect(prepare(BUILT, { failures })).rejects.toThrow('the build failed');
});
