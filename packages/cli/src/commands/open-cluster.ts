import { runsOnSwarm } from '../cluster/swarm/runs-on-swarm.ts';
import { type ClusterLocation, locateCluster } from '../deploy/app/locate.ts';
import type { Orchestrator } from '../deploy/orchestrator.ts';
import { SingleHostOrchestrator } from '../deploy/single-host.ts';
import type { Engine } from '../engine/engine.ts';
import type { Host } from '../host.ts';
import { CliError } from '../model/errors.ts';
import { msg, suggest } from '../model/message.ts';
import { RECREATE_ADVICE } from '../model/swarm.ts';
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
  const { engine, orchestrator } = await connectToOrchestrator(location, host);
  await host.lock(engine, location.name);
  return orchestrator;
}

/**
 * An existing cluster stays on one host or on its Swarm.
 *
 * @param wantsSwarm what the app file specifies; undefined to accept either
 * @throws CliError `SWARM_UNFIT`, `ENGINE_FAILED`
 */
export async function connectToOrchestrator(
  location: Pick<ClusterLocation, 'name' | 'host' | 'isFromFile'>,
  host: CommandHost,
  wantsSwarm?: boolean,
): Promise<{ engine: Engine; orchestrator: Orchestrator }> {
  const { name, isFromFile: hasAppFile } = location;
  const engine = await connectToCluster(location, host);
  const isSwarm = (await runsOnSwarm(engine, name)) ?? wantsSwarm;
  if (wantsSwarm !== undefined && wantsSwarm !== isSwarm) {
    const conflict = isSwarm
      ? 'on a Swarm, but the file has no swarm key'
      : 'on one host, but the file has the swarm key';
    throw new CliError('SWARM_UNFIT', `the cluster "${name}" runs ${conflict}`, { advice: RECREATE_ADVICE });
  }
  if (!isSwarm)
    return { engine, orchestrator: new SingleHostOrchestrator(engine, name, host, { hasAppFile }) };
  const [{ connectToSwarm }, { SwarmOrchestrator }] = await Promise.all([
    import('../engine/swarm/connect.ts'),
    import('../deploy/swarm/orchestrator.ts'),
  ]);
  const manager = await connectToSwarm(engine, name, host.progress);
  return { engine: manager, orchestrator: new SwarmOrchestrator(manager, host) };
}

/** @throws CliError `USAGE` for a cluster on a Swarm, which only its app file can describe */
export function requireSingleHost({ swarm }: Orchestrator, command: string): void {
  if (!swarm) return;
  throw new CliError('USAGE', `\`rollcall ${command}\` does not work on a Swarm`, {
    advice: msg`Change the Compose file, and run ${suggest('deploy')}.`,
  });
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
