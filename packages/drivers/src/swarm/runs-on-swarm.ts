import { CLUSTER_LABEL, type Engine } from '@rollcall/deploy';
import { MANAGER_LABEL, TASK_LABEL } from './model.ts';

/**
 * Whether a cluster runs on a Swarm; undefined if it does not exist.
 *
 * An engine that cannot read its Swarm omits the Swarm's networks from its list without an error. It still lists the
 * containers of its tasks, so those distinguish an unreadable cluster from an absent one.
 *
 * @throws CliError `ENGINE_FAILED` or `SWARM_UNFIT` if the engine has the cluster's tasks, but cannot read its Swarm
 */
export async function runsOnSwarm(engine: Engine, cluster: string): Promise<boolean | undefined> {
  const listed = await hasSwarmNetwork(engine, cluster);
  if (listed !== undefined) return listed;
  const containers = await engine.containers();
  if (!containers.some(({ labels }) => labels[CLUSTER_LABEL] === cluster && TASK_LABEL in labels))
    return undefined;
  // The Docker client is slow to load, so it is imported on demand.
  const swarm: typeof import('./engine/connect.ts') = await import('./engine/connect.ts');
  const identity = await swarm.swarmIdentity(engine);
  // Stopped tasks can remain after the engine has left its Swarm.
  if (identity.state === 'inactive') return undefined;
  swarm.requireReadableSwarm(engine, cluster, identity);
  // A leader may have been elected since the networks were listed.
  return await hasSwarmNetwork(engine, cluster);
}

/** Undefined if the engine lists no network of the cluster. */
async function hasSwarmNetwork(engine: Engine, cluster: string): Promise<boolean | undefined> {
  const { labels } = (await engine.network(cluster)) ?? {};
  return labels?.[CLUSTER_LABEL] === cluster ? MANAGER_LABEL in labels : undefined;
}
