import {
  buildOf,
  buildText,
  CLUSTER_LABEL,
  CliError,
  clusterNames,
  type Engine,
  type EngineContainer,
  isCurrent,
  isInUse,
  isNewer,
  msg,
  ownName,
  type Progress,
  specInLabels,
  suggest,
} from '@rollcall/deploy';
import { VERSION } from '../version.ts';
import { tryPull } from './pull.ts';
import { configuredRegistry } from './registry.ts';
import { shipImage } from './ship/ship.ts';
import { wantedBuild } from './wanted-build.ts';

/** The part of a command's host that obtaining an image needs. */
export interface ImageHost {
  readonly progress: Progress;
  /** The directory with the labels of Rollcall's images, and their sources if the package includes them. */
  readonly imageSources?: string;
  readonly signal?: AbortSignal;
  /** Connects to the engine that `docker` uses. */
  connect?(): Promise<Engine>;
  /** The app that needs the image. The other apps on its engine do not decide which version it gets. */
  readonly app?: string;
  /** Set in a dry run. Instead of being obtained, an image gets an entry with a line for the plan. */
  readonly deferredImages?: Map<string, string> | undefined;
}

/** The ID of an image that a dry run has not obtained. No engine has it. */
export const DEFERRED_IMAGE = `sha256:${'0'.repeat(64)}`;

/** A line for the plan. */
export const installText = (image: string) => `install ${image} ${VERSION}`;

/** Records a step that a dry run skips. @returns whether this is a dry run */
export function defer(image: string, step: string, { deferredImages }: ImageHost): boolean {
  deferredImages?.set(image, step);
  return deferredImages !== undefined;
}

/** Returns the engine that `docker` uses; undefined if there is none, or if it is the given one. */
export async function otherEngine(engine: Engine, host: ImageHost): Promise<Engine | undefined> {
  try {
    const local = await host.connect?.();
    return local?.host === engine.host ? undefined : local;
  } catch (error) {
    if (error instanceof CliError && error.code === 'ENGINE_ABSENT') return undefined;
    throw error;
  }
}

/**
 * Returns the ID of one of Rollcall's images. An image from other sources is kept while it is in use, so that nothing
 * changes under a running cluster.
 *
 * @param image `rollcall/<name>`
 * @throws CliError `IMAGE_ABSENT`, `BUILD_FAILED`, `USAGE`
 */
export async function ownImage(engine: Engine, image: string, host: ImageHost): Promise<string> {
  if (host.deferredImages?.has(image)) return DEFERRED_IMAGE;
  const present = await engine.finishedImage(image);
  if (!present) return await obtainImage(engine, image, host);
  const name = ownName(image) ?? image;
  const found = buildOf(name, present);
  if (!found || isCurrent(found, await wantedBuild(name, host))) return present.id;
  const containers = await engine.containers();
  if (isInUse(present, containers) && !(await needsOwnVersion(containers, host))) return present.id;
  return await obtainImage(engine, image, host).catch((error: unknown) => {
    if (error instanceof CliError && error.code === 'IMAGE_ABSENT') return present.id;
    throw error;
  });
}

/** Whether another app may have installed its version, while this one is new or runs that of the CLI. */
async function needsOwnVersion(containers: readonly EngineContainer[], host: ImageHost): Promise<boolean> {
  const { app } = host;
  if (app === undefined || clusterNames(containers).every((name) => name === app)) return false;
  const wanted = await wantedBuild('haproxy', host);
  return containers
    .filter(({ labels }) => labels[CLUSTER_LABEL] === app && specInLabels(labels)?.published)
    .every(({ labels }) => isCurrent(buildOf('haproxy', { config: { Labels: labels } }), wanted));
}

/** Like `ownImage`, but warns about an outdated image: upgrading a server does not replace it on the builder. */
export async function ownBaseImage(builder: Engine, image: string, host: ImageHost): Promise<void> {
  await ownImage(builder, image, host);
  const name = ownName(image) ?? image;
  const found = buildOf(name, await builder.finishedImage(image));
  const wanted = await wantedBuild(name, host);
  if (!found || isCurrent(found, wanted) || isNewer(found, wanted)) return;
  host.progress.warn(
    `the build uses the outdated ${image} ${buildText(found)} at ${builder.host}. ` +
      'Upgrade or remove the clusters on that engine, including stopped ones, and deploy again.',
  );
}

/**
 * Ensures that the image's name refers to a build of this command's sources. It is pulled from ROLLCALL_REGISTRY,
 * sent from the engine that `docker` uses, or built from the bundled sources. Existing containers keep their image.
 *
 * @param image `rollcall/<name>`
 * @returns its ID
 * @throws CliError `IMAGE_ABSENT` with what was tried, `BUILD_FAILED`, `USAGE`
 */
export async function obtainImage(engine: Engine, image: string, host: ImageHost): Promise<string> {
  const name = ownName(image) ?? image;
  const present = await engine.finishedImage(image);
  const found = buildOf(name, present);
  const wanted = await wantedBuild(name, host);
  if (present && isCurrent(found, wanted)) return present.id;
  if (defer(image, installText(image), host)) return DEFERRED_IMAGE;
  const problems: string[] = [];
  const id =
    (await pull(engine, name, host, problems)) ??
    (await ship(engine, name, host)) ??
    (await build(engine, name, host, problems));
  if (id !== undefined) {
    if (found && isNewer(found, wanted))
      host.progress.warn(
        `${image} at ${engine.host} was downgraded from ${buildText(found)} to ${buildText(wanted)}`,
      );
    return id;
  }
  if (found) problems.unshift(`Its ${image} is version ${buildText(found)}.`);
  throw new CliError(
    'IMAGE_ABSENT',
    `the engine at ${engine.host} has no image "${image}" of version ${buildText(wanted)}`,
    {
      advice: [
        ...problems,
        msg`Load it with ${suggest('images load FILE')}, set ROLLCALL_REGISTRY to a registry that has it, or build it in a clone of Rollcall: \`npx nx build @rollcall/${name}-image\`.`,
        ...(found?.version === VERSION
          ? ['In a clone, `npm run build` updates both the images and the CLI.']
          : []),
      ],
    },
  );
}

/** @returns the image's ID; undefined if no registry is set, or after adding a reason to `problems` */
async function pull(
  engine: Engine,
  name: string,
  host: ImageHost,
  problems: string[],
): Promise<string | undefined> {
  const registry = configuredRegistry(process.env);
  if (registry === undefined) return undefined;
  const reference = `${registry}/rollcall/${name}:${VERSION}`;
  const problem = await tryPull(engine, reference, host.progress);
  if (problem !== undefined) {
    problems.push(problem);
    return undefined;
  }
  const pulled = await engine.finishedImage(reference);
  const found = buildOf(name, pulled);
  const wanted = await wantedBuild(name, host);
  const isRight = isCurrent(found, wanted);
  if (isRight) await engine.tagImage(reference, `rollcall/${name}`);
  await engine.removeImage(reference);
  if (isRight) return pulled?.id;
  problems.push(
    `${reference} is ${found ? `version ${buildText(found)}, not ${buildText(wanted)}` : `not rollcall/${name}`}.`,
  );
  return undefined;
}

/** @returns the image's ID; undefined if the engine that `docker` uses cannot provide it */
async function ship(engine: Engine, name: string, host: ImageHost): Promise<string | undefined> {
  const local = await otherEngine(engine, host);
  if (!local) return undefined;
  const image = `rollcall/${name}`;
  const architecture = await engine.architecture();
  if ((await local.architecture()) === architecture) {
    const { app: _onServer, ...localHost } = host;
    await ownImage(local, image, localHost).catch((error: unknown) => {
      if (!(error instanceof CliError && error.code === 'IMAGE_ABSENT')) throw error;
    });
  }
  const [found, content] = await Promise.all([local.finishedImage(image), local.imageContent(image)]);
  const isRight = isCurrent(buildOf(name, found), await wantedBuild(name, host));
  if (!found || !isRight || content?.architecture !== architecture) return undefined;
  await shipImage({ from: local, to: engine, id: found.id, name: image, title: image }, host);
  return await engine.imageId(image);
}

/** @returns the image's ID; undefined if this package does not include the image's sources */
async function build(
  engine: Engine,
  name: string,
  { progress, imageSources }: ImageHost,
  problems: readonly string[],
): Promise<string | undefined> {
  if (imageSources === undefined) return undefined;
  const { carriedImages } = await import('@rollcall/images');
  const image = `rollcall/${name}`;
  if (!(await carriedImages(imageSources)).includes(image)) return undefined;
  for (const problem of problems) progress.print(`  ${problem}\n`);
  progress.print(`  building ${image} ${VERSION}; the first build takes a few minutes\n`);
  await engine.buildCarried(imageSources, image, (step) => progress.note(step));
  progress.note(`built ${image}`);
  return await engine.imageId(image);
}
