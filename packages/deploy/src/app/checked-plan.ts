import { isDeployed, serviceChanges } from '../execute/change.ts';
import { requireOwnNetwork } from '../execute/networks.ts';
import { startedBy } from '../execute/steps.ts';
import { withoutSharedHttp3 } from '../features/gateway/limits.ts';
import { withObservedOutcome } from '../features/outcome/outcome.ts';
import { requireData } from '../features/recovery/require-data.ts';
import { rejectDuringRestore } from '../features/restore/record.ts';
import { guardUnmountedData } from '../features/unmounted/guard.ts';
import { containerName, type DesiredContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { CLUSTER_LABEL } from '../model/labels.ts';
import type { DesiredApp } from '../plan/desired.ts';
import type { DriverContext } from '../plan/driver.ts';
import type { Around, CheckedPlan } from '../plan/planning.ts';
import { allContainers, type Cluster } from '../state/cluster.ts';
import { requireRunnable } from '../state/require-runnable.ts';
import { collectSecrets } from '../state/secrets.ts';
import { withNameSupport } from './name-support.ts';
import { observe } from './observe.ts';
import { plan } from './plan.ts';

/**
 * Observes the cluster and plans. It changes nothing.
 *
 * @throws CliError `DATA_MISSING`, `HOST_TAKEN`, `NAME_TAKEN`, `PORT_TAKEN`, `NETWORK_ABSENT`, `SECRET_ABSENT`, `USAGE`
 */
export async function checkedPlan(requested: DesiredApp, context: DriverContext): Promise<CheckedPlan> {
  const { engine, driver, watchMs } = context;
  if (!requested.restore) rejectDuringRestore(context);
  const desired = await withNameSupport(withoutSharedHttp3(requested, context), context);
  const [observed, scheduler] = await Promise.all([
    observe(desired, context),
    driver.scheduler?.(desired, context),
  ]);
  const planned = plan(observed, desired, { watchMs, scheduler });
  const { create, start } = startedBy(planned.steps);
  if (desired.workloads || create.length > 0)
    requireOwnNetwork(
      observed.networks.find(({ name }) => name === context.name),
      context.name,
    );
  requireFreeNames(create, context);
  const specs = [...create, ...start, ...serviceChanges(planned.changes).filter(isDeployed)].flatMap(
    ({ spec }) => spec ?? [],
  );
  // A balancer's only extra network is the cluster's own IPv6 network, which the plan creates.
  await requireRunnable(
    specs.filter(({ published }) => !published),
    engine,
  );
  await requireData(serviceChanges(planned.changes), desired, context);
  const local = [...create, ...start].flatMap(({ spec }) => spec ?? []);
  const secrets = await collectSecrets(local, desired.secrets ?? new Map(), allContainers(context), engine);
  const replan = (app: DesiredApp, around: Around) => plan(observed, app, { watchMs, scheduler, around });
  const guarded = await guardUnmountedData(
    { ...planned, desired, secrets },
    { observed, scheduler },
    replan,
    context,
  );
  return withObservedOutcome(guarded, context);
}

function requireFreeNames(
  containers: readonly DesiredContainer[],
  { name: cluster, all: existing }: Cluster,
): void {
  for (const { node } of containers) {
    const name = containerName(cluster, node);
    const holder = existing.find((each) => each.name === name && each.labels[CLUSTER_LABEL] !== cluster);
    if (!holder) continue;
    const { state, labels } = holder;
    const owner = labels[CLUSTER_LABEL] ? `in the cluster "${labels[CLUSTER_LABEL]}"` : 'outside the cluster';
    throw new CliError('NAME_TAKEN', `the name "${name}" is taken by a container (${state}) ${owner}`, {
      advice: 'Remove or rename it, or choose another cluster name with --cluster.',
    });
  }
}
