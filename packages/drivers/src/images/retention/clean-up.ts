import { CliError, type Engine, isWrapped, keptName, type Progress, parseKeptName } from '@rollcall/deploy';
import { planRetention } from './plan.ts';

/**
 * Keeps the images that a cluster uses, and removes what it no longer needs. Call it under the cluster's lock.
 *
 * A failure is only a warning: the command's own work is done, and the next command tries again.
 */
export async function cleanUpImages(engine: Engine, cluster: string, progress: Progress): Promise<void> {
  const warn = (error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    if (error.code !== 'ENGINE_ABSENT') progress.warn(`could not clean up images: ${error.message}`);
  };
  try {
    const [images, containers] = await Promise.all([engine.images(), engine.containers()]);
    const checks = images
      .filter(
        ({ names }) => names.length === 0 || names.some((name) => parseKeptName(name)?.cluster === cluster),
      )
      .map(async ({ id, labels }) => ((await isWrapped(engine, id, labels)) ? [id] : []));
    const wrapped = new Set((await Promise.all(checks)).flat());
    const { keep, remove } = planRetention(cluster, images, wrapped, containers);
    for (const id of keep) await engine.tagImage(id, keptName(cluster, id)).catch(warn);
    // Remove them sequentially, because the engine fails on layers that a concurrent removal is deleting.
    for (const name of remove) await engine.removeUnusedImage(name).catch(warn);
  } catch (error) {
    warn(error);
  }
}
