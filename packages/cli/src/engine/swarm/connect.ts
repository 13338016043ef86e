import { CliError } from '../../model/errors.ts';
import type { Progress } from '../../model/progress.ts';
import { MANAGER_LABEL } from '../../model/swarm.ts';
import { DockerEngine } from '../docker-engine.ts';
import type { Engine } from '../engine.ts';
import { SwarmApi } from './api.ts';
import { SwarmEngine } from './swarm-engine.ts';

/**
 * Returns the view of a Swarm from its manager.
 *
 * @throws CliError `SWARM_UNFIT` unless the engine is the manager on which the cluster was created
 */
export async function connectToSwarm(
  engine: Engine,
  cluster: string,
  progress: Progress,
): Promise<SwarmEngine> {
  const [{ id, isManager }, network] = await Promise.all([swarmIdentity(engine), engine.network(cluster)]);
  if (!(isManager && engine instanceof DockerEngine)) {
    throw new CliError('SWARM_UNFIT', `the engine at ${engine.host} is not the manager of a Swarm`, {
      advice: id ? 'Set x-rollcall.host to the manager.' : 'Run `docker swarm init` there.',
    });
  }
  const swarm = new SwarmEngine(engine, cluster, id, progress);
  const owner = network?.labels[MANAGER_LABEL] ?? id;
  if (owner === id) return swarm;
  // Another manager would start a second database with an empty volume.
  const name = (await swarm.api.hosts()).find((host) => host.id === owner)?.name ?? owner;
  throw new CliError('SWARM_UNFIT', `the volumes and releases of "${cluster}" are on the manager ${name}`, {
    advice: 'Set x-rollcall.host to that manager.',
  });
}

/** The engine's ID in its Swarm, which is empty outside one. */
export async function swarmIdentity(engine: Engine): ReturnType<SwarmApi['identity']> {
  if (!(engine instanceof DockerEngine)) return { id: '', isManager: false };
  return await new SwarmApi(engine.docker, engine.host, '').identity();
}
