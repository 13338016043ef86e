import type { Cluster } from '../../cluster/cluster.ts';
import { oneOffContainers } from '../../model/one-off.ts';
import type { DeployContext } from '../context.ts';

/** Stops and removes all one-off containers of a cluster, which would keep its network in use. */
export async function removeOneOffs(
  { name: cluster, engine, all }: Cluster,
  { progress }: Pick<DeployContext, 'progress'>,
): Promise<void> {
  await Promise.all(
    oneOffContainers(cluster, all).map(async ({ id, name }) => {
      await engine.stop(id);
      await engine.remove(id);
      progress.done(name, 'stopped and removed');
    }),
  );
}
