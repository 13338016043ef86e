/**
 * Lets a machine without a build cache continue from the deployed image. Steps that ran again would produce new layers,
 * which the server would have to receive and store. See https://docs.docker.com/build/cache/backends/inline/
 */
import { type BuildRecord, CliError, type Engine, repositoryName } from '@rollcall/deploy';
import { asBuildCache, type ImageHost, withSavedImage } from '@rollcall/drivers';
import { completeInlineCache } from './inline-cache.ts';

interface CacheSource {
  /** The name that the builder gives to the image. */
  readonly image: string;
  /** Its last build that was deployed to `engine`. */
  readonly last: BuildRecord | undefined;
  readonly builder: Engine;
  readonly engine: Engine;
}

/**
 * @param build receives a value for `cache_from`, unless the builder has built the image before
 * @returns the `cache` for the new build's record
 */
export async function withLayerCache(
  { image, last, builder, engine }: CacheSource,
  { progress, signal }: ImageHost,
  build: (cache?: string) => Promise<void>,
): Promise<string | undefined> {
  let cache = last?.cache;
  if (!last || (await hasBuilt(builder, image)) || !(await engine.isImageComplete(last.image))) {
    await build();
    return cache;
  }
  progress.waiting(`the download of ${image} as a build cache`);
  try {
    await withSavedImage({ from: engine, id: last.image, signal }, async (saved, directory) => {
      const { config, kept } = completeInlineCache(saved.config, cache);
      cache = kept;
      const source = await asBuildCache({ ...saved, config }, directory);
      progress.note(`downloaded ${image} as a build cache`);
      await build(source);
    });
  } catch (error) {
    if (!(error instanceof CliError && ['ENGINE_FAILED', 'FILE_UNFIT'].includes(error.code))) throw error;
    progress.warn(`${image} is built without a cache, because ${error.message}`);
    await build();
  }
  return cache;
}

/** The tag may be another for each commit. */
async function hasBuilt(builder: Engine, image: string): Promise<boolean> {
  return (await builder.images()).some(({ names }) =>
    names.map(repositoryName).includes(repositoryName(image)),
  );
}
