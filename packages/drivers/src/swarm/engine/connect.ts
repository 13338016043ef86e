import { CliError, type Engine, type Progress } from '@rollcall/deploy';
import { DockerEngine } from '../../docker/docker-engine.ts';
import { MANAGER_LABEL } from '../model.ts';
import { SwarmApi, type SwarmIdentity } from './api.ts';
import { SwarmEngine } from './swarm-engine.ts';

/**
 * Returns the view of a Swarm from its manager.
 *
 * @throws CliError `SWARM_UNFIT` unless the engine is the manager on which the cluster was created;
 *   `ENGINE_FAILED` if it cannot read its Swarm
 */
export async function connectToSwarm(
  engine: Engine,
  cluster: string,
  progress: Progress,
): Promise<SwarmEngine> {
  const [identity, network] = await Promise.all([swarmIdentity(engine), engine.network(cluster)]);
  requireReadableSwarm(engine, cluster, identity);
  const { id } = identity;
  const swarm = new SwarmEngine(engine, cluster, id, progress);
  const owner = network?.labels[MANAGER_LABEL] ?? id;
  if (owner === id) return swarm;
  // Another manager would start a second database with an empty volume.
  const name = (await swarm.api.hosts()).find((host) => host.id === owner)?.name ?? owner;
  throw new CliError('SWARM_UNFIT', `the volumes and releases of "${cluster}" are on the manager ${name}`, {
    advice: 'Set x-rollcall.host to that manager.',
  });
}

/** @throws CliError `SWARM_UNFIT` unless the engine is a manager; `ENGINE_FAILED` if it cannot read its Swarm */
export function requireReadableSwarm(
  engine: Engine,
  cluster: string,
  identity: SwarmIdentity,
): asserts engine is DockerEngine {
  const { id, isManager, state, error } = identity;
  if (isManager && error === '' && engine instanceof DockerEngine) return;
  if (error === '' && ['active', 'inactive'].includes(state)) {
    throw new CliError('SWARM_UNFIT', `the engine at ${engine.host} is not the manager of a Swarm`, {
      advice: id ? 'Set x-rollcall.host to the manager.' : 'Run `docker swarm init` there.',
    });
  }
  const why = error.replace(/\.$/, '') || `its Swarm state is "${state}"`;
  const message = `the engine at ${engine.host} cannot read the Swarm of the cluster "${cluster}": ${why}`;
  throw new CliError('ENGINE_FAILED', message, { advice: recoveryAdvice(identity) });
}

function recoveryAdvice({ isManager, state }: SwarmIdentity): string[] {
  if (state === 'locked') return ['Run `docker swarm unlock` there, and then try again.'];
  return [
    'A Swarm needs more than half of its managers. Start or reconnect them, and try again when `docker node ls` works on one.',
    // An engine that has not rejoined its Swarm does not report whether it is a manager.
    isManager
      ? 'If they are permanently lost, run `docker swarm init --force-new-cluster` on the remaining manager.'
      : 'If this engine is a worker, set x-rollcall.host to the manager.',
  ];
}

export async function swarmIdentity(engine: Engine): Promise<SwarmIdentity> {
  if (!(engine instanceof DockerEngine)) return { id: '', isManager: false, state: 'inactive', error: '' };
  return await new SwarmApi(engine.docker, engine.host, '').identity();
}
