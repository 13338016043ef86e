/** Finds, stops and starts whatever uses the data that a restore replaces. */

import { retire } from '../../execute/displace.ts';
import { runHook, untilCompleted } from '../../execute/job.ts';
import { runSteps } from '../../execute/run-steps.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { call, type Operation } from '../../execute/steps.ts';
import type { Spec } from '../../model/container.ts';
import { isNamedWorker } from '../../model/endpoints.ts';
import { CliError } from '../../model/errors.ts';
import { restartPolicyOf } from '../../model/extra-settings.ts';
import { isBelow, overlaps } from '../../model/mounts.ts';
import { hasSchedule } from '../../model/schedule.ts';
import { allDependencies, planChanges } from '../../plan/changes.ts';
import type { Placement } from '../../plan/scheduler.ts';
import { planStages } from '../../plan/stages.ts';
import type { Cluster } from '../../state/cluster.ts';
import { containersOf, serviceContainers, type Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { locationOf, locationsOf } from './parts.ts';
import { recreatePruned } from './pruned.ts';
import type { Part, WriterWorkload } from './record.ts';

export const isRouted = ({ role, spec }: Workload) => role === 'backend' && !isNamedWorker(spec);

/**
 * Selects the restored services, their dependents, and the services that mount their data.
 *
 * @returns them with the dependencies that the file leaves out
 */
export function findWriters(
  workloads: readonly Workload[],
  restored: readonly string[],
  parts: readonly Part[],
  cluster: Pick<Cluster, 'name' | 'containers' | 'all'>,
): Workload[] {
  const linked = workloads.map((each) => ({ ...each, dependsOn: [...each.dependsOn] }));
  const owners = linked.filter(({ service }) => restored.includes(service));
  for (const owner of owners) {
    for (const each of linked) {
      // A release does not record the dependencies of a job that runs to completion.
      const isClient =
        each.spec.backup?.service === owner.service ||
        (each.spec.isJob && owner.role === 'plain') ||
        namesHost(each.spec, owner.service);
      if (isClient && each !== owner && !allDependencies(owner, linked).includes(each))
        each.dependsOn.push({ service: owner.service, mustBeHealthy: true });
    }
  }
  const mountsData = (workload: Workload) =>
    containersOf(workload, serviceContainers(cluster))
      .flatMap(locationsOf)
      .some((location) => parts.some((part) => overlaps(location, locationOf(part))));
  return linked.filter(
    (each) =>
      mountsData(each) ||
      [each, ...allDependencies(each, linked)].some(({ service }) => restored.includes(service)),
  );
}

export function namesHost({ env }: Spec, host: string): boolean {
  return Object.entries(env).some(([name, value]) => {
    const address = /HOST|SERVER|ADDR/i.test(name) ? `//${value}` : value;
    return [...address.matchAll(/(?:@|\/\/|host=|server=)([\w.-]+)(?![^/\s;]*@)/gi)].some(
      ([, found]) => found === host,
    );
  });
}

/** @param known the IDs of the containers that are accounted for @throws CliError `VOLUME_IN_USE` */
export function rejectOtherWriters(parts: readonly Part[], known: readonly string[], { all }: Cluster): void {
  for (const { id, name, state, mounts } of all) {
    if (known.includes(id) || !['running', 'paused', 'restarting'].includes(state)) continue;
    const written = mounts.filter(({ isWritable }) => isWritable).map(({ source }) => source);
    const part = parts.find(({ source, spared }) =>
      written.some(
        (each) =>
          each === source ||
          (isBelow(each, source) && !spared.some((path) => `${each}/`.startsWith(`${source}/${path}/`))),
      ),
    );
    if (!part) continue;
    throw new CliError(
      'VOLUME_IN_USE',
      `the container ${name} also writes to ${part.source} of ${part.service}`,
      {
        advice: `Wait for it to exit, or stop it with \`docker stop ${name}\`. Then run the command again.`,
      },
    );
  }
}

/** A run may be long, so jobs stop while the site is up. They start last, so that rejected data is never backed up. */
export function splitWriters(writers: readonly WriterWorkload[]) {
  const jobs = writers.filter(({ spec }) => hasSchedule(spec));
  return { jobs, servers: writers.filter((each) => !jobs.includes(each)) };
}

/** Dependents stop first, so that their requests and jobs can finish. */
export function stopWriters(
  writers: readonly WriterWorkload[],
  { observed, scheduler }: Placement,
): Operation[] {
  return inStages(writers, false, (writer) => {
    const found = containersOf(writer, [...observed.containers, ...observed.leaving]);
    const containers = found.filter((each) => !scheduler?.owns(each));
    // `retire` would lend the lock during a long job, and the other command would clean up this restore.
    const keep = async () => {};
    return [
      ...(scheduler && containers.length < found.length ? [scheduler.scale(writer.service, 0)] : []),
      call('stop writers', (context) =>
        // By name, because a container may have been created again.
        retire(
          { do: 'retire', containers: containers.map(({ node }) => ({ node })) },
          { ...context, unlock: keep, relock: keep },
        ),
      ),
    ];
  }).reverse();
}

/**
 * Starts the writers in the order of a first deploy. It is idempotent.
 *
 * @param guard wraps the operations of each service and hook
 */
export function startWriters(
  ...[writers, migrates, placement, guard]: Parameters<typeof startOperations>
): Operation[] {
  const run = async (context: StepContext) => {
    const operations = startOperations(
      writers,
      migrates,
      await recreatePruned(writers, placement, context),
      guard,
    );
    await runSteps([{ operations }], context);
  };
  return writers.length > 0 ? [call('start writers', run)] : [];
}

function startOperations(
  writers: readonly WriterWorkload[],
  migrates: boolean,
  { observed, scheduler }: Placement,
  guard: (operations: Operation[], isRequired: boolean) => Operation[],
): Operation[] {
  const start = (writer: WriterWorkload): Operation[] => {
    const { service, role, spec, nodes } = writer;
    const found = containersOf(writer, observed.containers);
    if (spec.isJob) {
      return (migrates ? found.slice(0, 1) : []).flatMap((job) => [
        { do: 'start', create: [], start: [job] },
        call('await job', (context) => untilCompleted({ ...job, spec }, context)),
      ]);
    }
    if (scheduler && found.some((each) => scheduler.owns(each)))
      return [scheduler.scale(service, writer.count)];
    const containers = found.filter(({ node }) => nodes.includes(node));
    const idle = found.filter((each) => !containers.includes(each));
    const policies = call('restore policies', ({ engine }) =>
      all(idle, ({ id, finishing }) => engine.setRestartPolicy(id, restartPolicyOf(spec.extras, finishing))),
    );
    if (role === 'backend') return [policies, { do: 'restore', containers, regardless: containers }];
    return [
      policies,
      { do: 'start', create: [], start: containers },
      ...containers.map(
        (container) => ({ do: 'await plain', container, mustBeHealthy: false, isNew: true }) as const,
      ),
    ];
  };
  const hook = (writer: WriterWorkload) =>
    guard([call('before-deploy', (context) => runHook(writer, context))], true);
  return inStages(writers, migrates && hook, (writer) => guard(start(writer), writer.isRequired));
}

function inStages(
  writers: readonly WriterWorkload[],
  hook: false | ((writer: WriterWorkload) => Operation[]),
  act: (writer: WriterWorkload) => Operation[],
): Operation[] {
  const stages = planStages(writers, planChanges(writers, [], []), {
    hasBalancer: true,
    runsHooks: hook !== false,
  });
  return stages.flatMap((stage): Operation[] => {
    if ('hookOf' in stage) return hook ? writers.filter((each) => each === stage.hookOf).flatMap(hook) : [];
    const members = writers.filter((each) => stage.workloads.includes(each));
    // Clients come last, because there is no automatic way back once they have written.
    return [members.filter((each) => !isRouted(each)), members.filter(isRouted)].map((group) => ({
      do: 'together',
      branches: group.map((each) => [{ operations: act(each) }]),
    }));
  });
}
