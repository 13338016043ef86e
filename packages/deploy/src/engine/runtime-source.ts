import { clusterContainers } from '../model/labels.ts';
import type { Engine } from './engine.ts';

/** Every server has the balancer's image, and a prune keeps it, because it is in use. */
export const RUNTIME_SOURCE = 'rollcall/haproxy';
const LABEL = 'rollcall.runtime-volume';

/**
 * Finds the image whose runtime a new node mounts.
 *
 * @param preferred the `runtime` of its spec
 * @returns its ID; undefined if the engine cannot mount one, or has only images of earlier versions
 */
export async function findRuntimeSource(
  engine: Engine,
  cluster: string | undefined,
  preferred?: string,
): Promise<string | undefined> {
  if (!(await engine.canMountRuntime?.())) return undefined;
  const firstOf = async (names: Iterable<string>) => {
    for (const name of names) {
      const image = await engine.finishedImage(name);
      if (image?.config.Labels?.[LABEL] && (await engine.canMountRuntime?.(image.id))) return image.id;
    }
    return undefined;
  };
  const named = await firstOf([...(preferred ? [preferred] : []), RUNTIME_SOURCE]);
  if (named || cluster === undefined) return named;
  // A prune may have removed the name, or another app may have installed an earlier version.
  const own = clusterContainers(cluster, await engine.containers());
  return await firstOf(
    new Set(
      own.flatMap(({ role, imageId, spec }) => (role === 'balancer' ? imageId : (spec?.runtime ?? []))),
    ),
  );
}
