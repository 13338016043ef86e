import { CLUSTER_LABEL, CliError, poll, type Session } from '@rollcall/deploy';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import { hasFailed } from './engine/tasks.ts';
import { type SwarmHost, swarmServiceName } from './model.ts';

const POLL_MS = 200;
/** Swarm reports no progress, so a pull that has stalled looks like that of a large image. */
const TIMEOUT_MINUTES = 15;

/**
 * Makes hosts pull an image, through a job that does nothing else.
 *
 * @throws CliError `IMAGE_ABSENT` with the host that could not
 */
export async function pullOnHosts(
  image: string,
  hosts: readonly SwarmHost[],
  engine: SwarmEngine,
  session: Session,
): Promise<void> {
  const { api } = engine;
  const Name = swarmServiceName(api.cluster, 'ha_pull');
  const Labels = { [CLUSTER_LABEL]: api.cluster };
  const ContainerSpec = {
    Image: image,
    Labels,
    Command: ['/opt/rollcall/bin/true'],
    Healthcheck: { Test: ['NONE'] },
  };
  // An interrupted command may have left it.
  await api.removeService(Name);
  await api.createService({
    Name,
    Labels,
    TaskTemplate: { ContainerSpec, RestartPolicy: { Condition: 'none' } },
    Mode: { GlobalJob: {} },
  });
  let pending = hosts;
  try {
    await poll(session, { everyMs: POLL_MS, timeoutMs: TIMEOUT_MINUTES * 60_000 }, async () => {
      const state = await engine.state();
      const job = state.services.find(({ Spec }) => Spec.Name === Name);
      pending = hosts.filter(({ id, name }) => {
        const task = state.tasks.find(({ ServiceID, NodeID }) => ServiceID === job?.ID && NodeID === id);
        if (task && hasFailed(task)) throw cannotPull(name, image, task.Status.Err);
        const isReady = state.hosts.some((each) => each.id === id && each.state === 'ready');
        return isReady && task?.Status.State !== 'complete';
      });
      if (pending.length > 0)
        session.progress.waiting(`${pending.map(({ name }) => name).join(', ')} to pull ${image}`);
      return pending.length === 0;
    });
    const [late] = pending;
    if (late) throw cannotPull(late.name, image, `the pull did not finish within ${TIMEOUT_MINUTES} minutes`);
    session.progress.end();
  } finally {
    await api.removeService(Name);
  }
}

function cannotPull(host: string, image: string, reason = 'no reason was given'): CliError {
  return new CliError('IMAGE_ABSENT', `the host ${host} cannot get the image "${image}": ${reason}`, {
    advice: 'Check that it can reach the registry, and run `docker login` on this machine.',
  });
}
