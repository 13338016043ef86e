/** Selects the services of a Compose file that can be deployed. */
import {
  CliError,
  type Cluster,
  type ContainerState,
  clusterContainers,
  type FoundContainer,
  liveBalancers,
  msg,
  parseComposeOrigin,
  suggest,
} from '@rollcall/deploy';
import { isJob, type ProjectDefinition, singletonReason } from './definition.ts';

/** This includes crash-looping containers, because a new definition may fix them. */
export function isRunning({ state }: { readonly state: ContainerState }): boolean {
  return state === 'running' || state === 'paused' || state === 'restarting';
}

export function runningNodes(service: string, containers: readonly FoundContainer[]): FoundContainer[] {
  return containers.filter((each) => each.compose?.service === service && isRunning(each));
}

/** Adds the balancers of other clusters whose networks the project uses, because they also send it requests. */
export function withSharedBalancers(project: Cluster): Cluster {
  const { name, containers, all } = project;
  const own = all.filter(({ labels }) => parseComposeOrigin(labels)?.project === name);
  const networks = new Set(own.flatMap((each) => each.networks));
  const shared = [...networks].flatMap((network) => liveBalancers(clusterContainers(network, all)));
  return { ...project, containers: [...containers, ...shared] };
}

/**
 * Returns the requested services, or by default all services with an app.
 *
 * @throws CliError `COMPOSE_UNFIT` if a service cannot be replaced without downtime, `NODE_DOWN` without a balancer
 */
export function chooseServices(
  wanted: readonly string[],
  { services: definitions }: ProjectDefinition,
  { name, containers }: Pick<Cluster, 'name' | 'containers'>,
): readonly string[] {
  const hasApp = (service: string) =>
    !isJob(service, { services: definitions }) &&
    runningNodes(service, containers).some(({ role }) => role === 'backend');
  const chosen = wanted.length > 0 ? [...new Set(wanted)] : Object.keys(definitions).filter(hasApp);
  const up = `docker compose -p ${name} up -d`;
  if (chosen.length === 0) {
    throw new CliError('COMPOSE_UNFIT', `the project "${name}" has no running nodes`, {
      advice: `Start them with \`${up}\`.`,
    });
  }
  for (const service of chosen) {
    const advice = `Use \`${up} ${service}\` to start it, or to replace it with downtime.`;
    if (runningNodes(service, containers).length === 0) {
      const problem = `the service "${service}" has no running node, so there is nothing to drain`;
      throw new CliError('COMPOSE_UNFIT', problem, { advice });
    }
    const reason = singletonReason(definitions[service] ?? {});
    if (reason === undefined) continue;
    throw new CliError(
      'COMPOSE_UNFIT',
      `two containers of "${service}" cannot run at the same time: it ${reason}`,
      {
        advice: [
          advice,
          msg`To deploy only other services, name them: ${suggest('deploy --compose SERVICE')}.`,
        ],
      },
    );
  }
  if (liveBalancers(containers).length > 0) return chosen;
  throw new CliError('NODE_DOWN', `the project "${name}" has no running balancer`, {
    advice: `Start it with \`${up}\`.`,
  });
}
