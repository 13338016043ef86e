import { type ClusterLocation, locateCluster } from '../deploy/app/locate.ts';
import type { Orchestrator } from '../deploy/orchestrator.ts';
import { SingleHostOrchestrator } from '../deploy/single-host.ts';
import type { Engine } from '../engine/engine.ts';
import type { Host } from '../host.ts';
import type { clusterOptions } from './options/common-options.ts';
import type { ValuesOf } from './options/options.ts';
import type { CommandHost } from './parser/command.ts';

/**
 * Returns the orchestrator of the cluster that the options or the app file name. The cluster need not exist yet. A
 * command that changes it holds its lock from here on.
 */
export async function openCluster(
  { cluster, file }: ValuesOf<typeof clusterOptions>,
  host: CommandHost,
): Promise<Orchestrator> {
  return await openClusterAt(await locateCluster({ cluster, files: file }, host), host);
}

export async function openClusterAt(location: ClusterLocation, host: CommandHost): Promise<Orchestrator> {
  const engine = await connectToCluster(location, host);
  await host.lock(engine, location.name);
  return new SingleHostOrchestrator(engine, location.name, host);
}

export async function connectToCluster(
  { host: address }: Pick<ClusterLocation, 'host'>,
  host: Host,
): Promise<Engine> {
  if (address === undefined) return await host.connect();
  // The Docker client is slow to load, so it is imported on demand.
  const { connectTo } = await import('../engine/connect.ts');
  return await connectTo(address);
}
