/** Prepares an image that the file builds. */
import type { Engine } from '../../engine/engine.ts';
import type { ImageHost } from '../../images/obtain.ts';
import { tryPull } from '../../images/pull.ts';
import { shipImage } from '../../images/ship/ship.ts';
import { CliError } from '../../model/errors.ts';
import { namesRegistry, withTag } from '../../model/image-name.ts';
import { releaseName } from '../../model/release-name.ts';
import { type Build, type BuildSite, type BuiltImage, buildImage } from './build.ts';
import type { PendingImage } from './pending-image.ts';

const LOGIN_ADVICE = 'Run `docker login` on this machine, or remove `image` to deploy without a registry.';

/** @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT` */
export async function prepareBuiltImage(
  build: Build,
  site: BuildSite,
  host: ImageHost,
): Promise<PendingImage> {
  const { engine } = site;
  const built = await buildImage(build, site, host);
  const { builder, id, config } = built;
  const { image } = build;
  const name = releaseName(site.name, built.content.digest);
  const pending = (summary: string | undefined, run: () => Promise<void>) => ({
    name,
    config,
    transfer: { summary, run },
  });
  if ((await engine.imageId(name)) !== undefined) return { name, config };
  if (builder === engine) return pending(undefined, () => engine.tagImage(id, name));
  if (namesRegistry(image)) {
    return pending(`push and pull ${image}`, () =>
      sendThroughRegistry(built, withTag(image), name, engine, host),
    );
  }
  return pending(`send ${image}`, () =>
    shipImage({ from: builder, to: engine, id, name, title: image }, host),
  );
}

async function sendThroughRegistry(
  { builder, content }: BuiltImage,
  reference: string,
  name: string,
  engine: Engine,
  { progress }: ImageHost,
): Promise<void> {
  progress.waiting(`the push of ${reference}`);
  await builder.pushImage(reference).catch((error: unknown) => {
    if (!(error instanceof CliError && error.code === 'ENGINE_FAILED')) throw error;
    throw new CliError('ENGINE_FAILED', error.message, { advice: LOGIN_ADVICE, cause: error });
  });
  progress.note(`pushed ${reference}`);
  const problem = await tryPull(engine, reference, progress, `linux/${content.architecture}`);
  const absent = (advice: readonly string[]) =>
    new CliError('IMAGE_ABSENT', `the engine at ${engine.host} cannot get the image "${reference}"`, {
      advice,
    });
  if (problem !== undefined) throw absent([problem, LOGIN_ADVICE]);
  if ((await engine.imageContent(reference))?.digest !== content.digest) {
    throw absent(['Another image was pushed with this tag at the same time. Deploy again.']);
  }
  await engine.tagImage(reference, name);
  // The registry's name would keep the image on the engine after its release is removed.
  await engine.removeUnusedImage(reference);
}
