import {
  CliError,
  type Cluster,
  containersOf,
  type FoundContainer,
  findTargets,
  History,
  isLive,
  isPlaceholder,
  isScalable,
  msg,
  plainContainers,
  serviceContainers,
  suggest,
} from '@rollcall/deploy';

/**
 * A node that the user has stopped is only selected by its own name.
 *
 * @throws CliError `NODE_DOWN`, `NOT_READY`, `SERVICE_UNKNOWN`, `USAGE`
 */
export function selectTargets(cluster: Cluster, name: string | undefined): FoundContainer[] {
  const candidates = name === undefined ? cluster.containers.filter(isScalable) : findTargets(cluster, name);
  const app = candidates.find(({ spec }) => spec?.app)?.spec?.app;
  if (app) {
    throw new CliError('USAGE', `${name} includes the container ${app.name}, which Rollcall did not start`, {
      advice: msg`Restart it with \`docker restart ${app.name}\`, then run ${suggest(`add ${app.name}`)}.`,
    });
  }
  if (candidates.some(({ spec }) => spec?.isJob)) {
    throw new CliError('USAGE', `${name} is a job, which runs to completion during a deploy`, {
      advice: msg`To run it now, use ${suggest(`run ${name} -- COMMAND`)}.`,
    });
  }
  const plain = plainContainers(cluster);
  // Starting a container alongside its successor would run two databases on one volume.
  if (
    candidates.some(({ id, service }) => plain.some((each) => each.service === service && each.id !== id))
  ) {
    throw new CliError('NOT_READY', `${name} cannot be restarted, because its deploy was interrupted`, {
      advice: msg`Run ${suggest('deploy')} first.`,
    });
  }
  const isNamed = (each: FoundContainer) => each.node === name || each.role === 'plain';
  const targets = candidates.filter(
    (each) => isLive(each) || each.state === 'restarting' || (isNamed(each) && !isPlaceholder(each)),
  );
  if (targets.length > 0) return targets;
  throw new CliError(
    'NODE_DOWN',
    `${name ?? `the cluster "${cluster.name}"`} has no running node to restart`,
    {
      advice: msg`See ${suggest('ps')}.`,
    },
  );
}

/** The running containers of the services that depend on this one with `restart: true`. */
export async function restartingDependents(
  cluster: Cluster,
  name: string | undefined,
): Promise<FoundContainer[]> {
  const containers = serviceContainers(cluster);
  if (!containers.some(({ service, spec }) => service === name && spec?.isFromFile)) return [];
  const { services = [] } = (await History.read(cluster)).current ?? {};
  return services
    .filter(({ dependsOn = [] }) => dependsOn.some(({ service, restarts }) => restarts && service === name))
    .flatMap((key) => containersOf(key, containers).filter(isLive));
}
