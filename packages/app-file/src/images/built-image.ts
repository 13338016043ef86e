/** Brings a finished build to the cluster's engine. */

import { CliError, type Engine, namesRegistry, releaseName, withTag } from '@rollcall/deploy';
import { type ImageHost, shipImage, tryPull } from '@rollcall/drivers';
import type { BuildSite, BuiltImage } from './build.ts';
import type { PendingImage } from './pending-image.ts';
import type { Build } from './run-build.ts';

const LOGIN_ADVICE = 'Run `docker login` on this machine, or remove `image` to deploy without a registry.';

export async function prepareBuiltImage(
  build: Build,
  built: BuiltImage,
  site: BuildSite,
  host: ImageHost,
): Promise<PendingImage> {
  const { engine } = site;
  const { builder, id, config, cleanUp } = built;
  const { image } = build;
  const name = releaseName(site.name, built.content.digest);
  const pending = (summary: string | undefined, run: () => Promise<void>) => ({
    name,
    config,
    cleanUp,
    transfer: { summary, run },
  });
  if ((await engine.imageId(name)) !== undefined) return { name, config, cleanUp };
  if (builder === engine) return pending(undefined, () => engine.tagImage(id, name));
  const ship = () => shipImage({ from: builder, to: engine, id, name, title: image, isBuild: true }, host);
  if (site.isPreview || !namesRegistry(image)) return pending(`send ${image}`, ship);
  return pending(`push and pull ${image}`, async () => {
    const reference = withTag(image);
    const wasPresent = (await engine.imageId(reference)) !== undefined;
    await pushAndPull(built, reference, engine, host);
    // The pull is another image after a concurrent push, and may be incomplete as `Transfer.isPull` describes.
    if ((await engine.imageContent(reference))?.digest === built.content.digest)
      await engine.tagImage(reference, name);
    else await ship();
    // The registry's name would keep the image on the engine after its release is removed. One that was there is the user's.
    if (!wasPresent) await engine.removeUnusedImage(reference);
  });
}

async function pushAndPull(
  { builder, content }: BuiltImage,
  reference: string,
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
  if (problem === undefined) return;
  throw new CliError('IMAGE_ABSENT', `the engine at ${engine.host} cannot get the image "${reference}"`, {
    advice: [problem, LOGIN_ADVICE],
  });
}
