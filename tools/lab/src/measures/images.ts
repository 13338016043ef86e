import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { buildImage, connectEngine, type Engine } from '@rollcall/engine';
import { makeContext, readImageProject } from '@rollcall/image-builder';
import { Stage } from '@rollcall/testkit';
import { LabError } from '../errors.ts';
import { WORKSPACE } from '../places.ts';
import { aptInstall, flatDockerfile, packagesOfOs } from './flat-dockerfile.ts';
import { bytesOf } from './image-bytes.ts';

/** A small package that no image has. */
const PACKAGE = 'tree';
const FAMILY = ['rollcall/os', 'rollcall/base', 'rollcall/haproxy', 'rollcall/webapp'];
const LEAVES = ['rollcall/haproxy', 'rollcall/webapp'];

/** The cost of rebuilding the affected images after adding a package to one Dockerfile. */
export interface Rebuild {
  readonly seconds: number;
  /** The uncompressed size of the new layers, which every host must pull. */
  readonly newBytes: number;
}

export interface ImageFigures {
  readonly package: string;
  readonly rebuild: { readonly base: Rebuild; readonly haproxy: Rebuild; readonly flat: Rebuild };
  readonly sizes: readonly { readonly image: string; readonly bytes: number }[];
  /** The combined size of the balancer and web images in bytes, with shared layers and flattened. */
  readonly together: { readonly layered: number; readonly flattened: number };
  readonly flattened: readonly { readonly image: string; readonly layered: number; readonly bytes: number }[];
}

/** Builds, flattens and measures temporary variants of the real images. */
export async function measureImages(log: (line: string) => void): Promise<ImageFigures> {
  const stage = await Stage.open('lab-images');
  try {
    return await measureOn(stage, await connectEngine({ workspace: WORKSPACE }), log);
  } finally {
    await stage.close();
  }
}

async function measureOn(stage: Stage, engine: Engine, log: (line: string) => void): Promise<ImageFigures> {
  const { docker } = engine;
  const install = `RUN ${aptInstall([PACKAGE], stage.id)}`;

  let built = 0;
  /** Builds one of the real images with a modified Dockerfile. */
  const build = async (image: string, what: RegExp, by: string): Promise<string> => {
    const project = await readImageProject(join(WORKSPACE, 'images', image));
    const dockerfile = project.dockerfile.replace(what, by);
    if (dockerfile === project.dockerfile) throw new LabError(`The Dockerfile of ${image} has no ${what}`);
    const context = new Map(await makeContext(project)).set('Dockerfile', {
      content: Buffer.from(dockerfile),
      mode: 0o644,
    });
    const tag = referenceFor(stage, `${image}-${built++}`);
    const labels = stage.labels;
    await buildImage(engine, { context, dockerfile: 'Dockerfile', tags: [tag], labels, onLine: () => {} });
    return tag;
  };
  const familyBytes = await bytesOf(docker, FAMILY);
  const rebuild = async (where: string, run: () => Promise<string[]>): Promise<Rebuild> => {
    log(`  ${PACKAGE} added to ${where}`);
    const from = performance.now();
    const images = await run();
    const seconds = Math.round((performance.now() - from) / 100) / 10;
    return { seconds, newBytes: (await bytesOf(docker, [...FAMILY, ...images])) - familyBytes };
  };

  const base = await rebuild('base', async () => {
    const changed = await build('base', /^FROM rollcall\/os$/m, `$&\n${install}`);
    const onTop = (image: string) => build(image, /^FROM rollcall\/base$/m, `FROM ${changed}`);
    return [changed, await onTop('haproxy'), await onTop('webapp')];
  });
  const haproxy = await rebuild('haproxy', async () => [
    await build('haproxy', /^FROM rollcall\/base\s+USER 0:0$/m, `$&\n${install}`),
  ]);
  const packages = [...(await packagesOfOs()), 'haproxy', PACKAGE];
  const flat = await rebuild('a flat Dockerfile', async () => [
    await stage.image('flat', flatDockerfile('rollcall/haproxy', packages, stage.id)),
  ]);

  log('  layered versus flattened');
  const sizes: { image: string; bytes: number }[] = [];
  for (const image of FAMILY) sizes.push({ image, bytes: await bytesOf(docker, [image]) });
  const flattened: { image: string; layered: number; bytes: number }[] = [];
  for (const { image, bytes: layered } of sizes.filter((each) => LEAVES.includes(each.image))) {
    flattened.push({ image, layered, bytes: await bytesOf(docker, [await flatten(stage, image)]) });
  }
  return {
    package: PACKAGE,
    rebuild: { base, haproxy, flat },
    sizes,
    // Flattened images share no layers, so their sizes add up.
    together: {
      layered: await bytesOf(docker, LEAVES),
      flattened: flattened.reduce((sum, { bytes }) => sum + bytes, 0),
    },
    flattened,
  };
}

/** Flattens an image into one unshared layer, like `docker export | docker import`. */
async function flatten(stage: Stage, image: string): Promise<string> {
  const reference = referenceFor(stage, `flattened-${image.replace('/', '-')}`);
  const container = await stage.docker.createContainer({ Image: image, Labels: stage.labels });
  try {
    const stream = await stage.docker.importImage(await container.export(), { repo: reference });
    await pipeline(stream, async (events) => {
      for await (const _ of events);
    });
  } finally {
    await container.remove({ force: true });
  }
  return reference;
}

function referenceFor(stage: Stage, name: string): string {
  const reference = `${stage.id}-${name}`;
  stage.ownImage(reference);
  return reference;
}
