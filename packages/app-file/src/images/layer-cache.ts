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
 * @returns its result, with the `cache` for its record
 */
export async function withLayerCache<Result extends object>(
  { image, last, builder, engine }: CacheSource,
  { progress, signal }: ImageHost,
  build: (cache?: string) => Promise<Result>,
): Promise<Result & { cache: string | undefined }> {
  let cache = last?.cache;
  if (!last || (await hasBuilt(builder, image)) || !(await engine.isImageComplete(last.image)))
    return { ...(await build()), cache };
  progress.waiting(`the download of ${image} as a build cache`);
  try {
    return await withSavedImage({ from: engine, id: last.image, signal }, async (saved, directory) => {
      const { config, kept } = completeInlineCache(saved.config, cache);
      cache = kept;
      const source = await asBuildCache({ ...saved, config }, directory);
      progress.note(`downloaded ${image} as a build cache`);
      return { ...(await build(source)), cache };
    });
  } catch (error) {
    if (!(error instanceof CliError && ['ENGINE_FAILED', 'FILE_UNFIT'].includes(error.code))) throw error;
    progress.warn(`${image} is built without a cache, because ${error.message}`);
    return { ...(await build()), cache };
  }
}

/** The tag may be another for each commit. */
export async function hasBuilt(builder: Engine, image: string): Promise<boolean> {
  if (await builder.imageId(image)) return true;
  return (await builder.images()).some(({ names }) =>
    names.map(repositoryName).includes(repositoryName(image)),
  );
}
