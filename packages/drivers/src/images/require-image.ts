import { CliError, type Engine, isOwnRepository, ownName } from '@rollcall/deploy';
import { DEFERRED_IMAGE, defer, type ImageHost, ownImage } from './obtain.ts';
import { tryPull } from './pull.ts';

const IMAGE_ID = /^(?:sha256:[0-9a-f]+|[0-9a-f]{12,64})$/;

/**
 * Returns the ID of an image that must already contain the runtime.
 *
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`
 */
export async function requireNodeImage(engine: Engine, image: string, host: ImageHost): Promise<string> {
  const id = await requireImage(engine, image, host);
  if (id === DEFERRED_IMAGE || (await engine.hasRuntime(image))) return id;
  throw new CliError('IMAGE_UNFIT', `the image "${image}" does not contain the Rollcall runtime`, {
    advice: 'Build it FROM a Rollcall image, such as rollcall/haproxy or rollcall/sidecar.',
  });
}

/**
 * The ID of an image, which is pulled if the engine does not have it. Rollcall's own are pulled or built.
 *
 * @throws CliError `IMAGE_ABSENT`, with the registry's reason
 */
export async function requireImage(engine: Engine, image: string, host: ImageHost): Promise<string> {
  if (ownName(image) !== undefined) return await ownImage(engine, image, host);
  const present = await engine.imageId(image);
  if (present !== undefined) return present;
  const absent = (advice: readonly string[]) =>
    new CliError('IMAGE_ABSENT', `the engine at ${engine.host} has no image "${image}"`, { advice });
  if (isLocalName(image)) {
    throw absent(['This name is local to an engine, so it is never pulled. Build or load the image.']);
  }
  if (defer(image, `pull ${image}`, host)) return DEFERRED_IMAGE;
  const problem = await tryPull(engine, image, host.progress);
  if (problem !== undefined) {
    throw absent([
      problem,
      'Check the name, build the image, or run `docker login` if its registry is private.',
    ]);
  }
  const pulled = await engine.imageId(image);
  if (pulled === undefined) throw absent(['It was pulled, but then removed.']);
  return pulled;
}

/** Whether a name has a meaning only on one engine, so that it must never be pulled. */
export function isLocalName(image: string): boolean {
  return IMAGE_ID.test(image) || isOwnRepository(image);
}
