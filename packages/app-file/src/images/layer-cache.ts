/**
 * Lets a machine without a build cache continue from the deployed image. Steps that ran again would produce new layers,
 * which the server would have to receive and store. See https://docs.docker.com/build/cache/backends/inline/
 */
import { CliError, type Engine, repositoryName } from '@rollcall/deploy';
import { type ImageHost, withSavedImage } from '@rollcall/drivers';

interface CacheSource {
  /** The name that the builder gives to the image. */
  readonly image: string;
  /** The name of its last build on `engine`. */
  readonly deployed: string | undefined;
  readonly builder: Engine;
  readonly engine: Engine;
}

/** @param build receives a value for `cache_from`, unless the builder has built the image before */
export async function withLayerCache(
  { image, deployed, builder, engine }: CacheSource,
  { progress, signal }: ImageHost,
  build: (cache?: string) => Promise<void>,
): Promise<void> {
  if (deployed === undefined) return await build();
  // The tag may be another for each commit.
  const known = (await builder.images()).flatMap(({ names }) => names.map(repositoryName));
  if (known.includes(repositoryName(image)) || !(await engine.isImageComplete(deployed)))
    return await build();
  progress.waiting(`the download of ${image} as a build cache`);
  try {
    await withSavedImage({ from: engine, id: deployed, signal }, async (saved, directory) => {
      // The Docker client is slow to load, so it is imported on demand.
      const { moveToLayout } = await import('@rollcall/docker');
      const digest = await moveToLayout(saved, directory);
      progress.note(`downloaded ${image} as a build cache`);
      // A loaded image would not do: only the classic store's builder looks for a cache on its engine.
      await build(`type=local,src=${directory},digest=${digest}`);
    });
  } catch (error) {
    if (!(error instanceof CliError && ['ENGINE_FAILED', 'FILE_UNFIT'].includes(error.code))) throw error;
    progress.warn(`${image} is built without a cache, because ${error.message}`);
    await build();
  }
}
