/** Plans the changes of the balancers and the services, in their order. @param before returns the steps that precede these services */

import type { ServiceChange } from '../execute/change.ts';
import { forgetService } from '../execute/forget-service.ts';
import { runHook } from '../execute/job.ts';
import { disconnectApps } from '../execute/networks.ts';
import { announced, call, namesOf, type Part, removal, type Step, startedBy } from '../execute/steps.ts';
import { liveBalancers } from '../model/container.ts';
import { servesNames } from '../model/service-names.ts';
import { containersOf, isSameService, type ServiceKey, type Workload } from '../state/workload.ts';
import { untilAllReady } from '../verify/readiness/wait.ts';
import { planBalancers } from './balancers.ts';
import { asOneBatch, canShare } from './batches.ts';
import type { DesiredApp } from './desired.ts';
import { NamePlan } from './names.ts';
import { planNodes } from './nodes.ts';
import { planPlain } from './plain.ts';
import type { Planning } from './planning.ts';
import { replacement } from './replacement.ts';
import { restartSteps } from './restart.ts';
import { type ChangeStage, planStages, type Stage } from './stages.ts';
import { blocks, mayOverlap, routeHolders } from './succession.ts';
import { type Branch, inTurns, splitStage } from './turns.ts';

export function planServices(
  differing: readonly ServiceChange[],
  planning: Planning,
  before: (workloads: readonly Workload[], planning: Planning) => Step[],
): Step[] {
  const { desired, observed } = planning;
  const { workloads = [], whole } = desired;
  const naming = new NamePlan(differing, planning);
  const changes = [...differing, ...naming.restarts(workloads)];
  const remove = (change: ServiceChange, why: 'replaced' | 'service removed') => [
    ...removeService(change, why, planning),
    ...naming.handOver(change),
  ];
  const removals = new Set(changes.filter(({ action }) => action === 'remove'));
  // A balancer from `rollcall up` does not serve the names that hooks and dependencies use.
  const hasBalancer =
    !naming.needsBalancers &&
    liveBalancers(observed.containers).some(({ spec }) => spec && servesNames(spec.env));
  const stages: Stage[] = whole
    ? planStages(workloads, changes, { hasBalancer, runsHooks: whole === 'deploy' })
    : [
        {
          workloads: workloads.filter((each) => changes.some((change) => isSameService(change, each))),
          balancers: true,
        },
      ];

  let unchanged = observed.containers;
  const branches = stages.flatMap((stage, group): Branch[] => {
    if ('hookOf' in stage)
      return [{ steps: [hookStep(stage.hookOf)], workloads: [stage.hookOf], isJob: true }];
    const overlapping = [...removals].filter(
      (key) =>
        naming.takesOver(key.service) &&
        stage.workloads.some(
          (each) => each.service === key.service && mayOverlap(containersOf(key, observed.containers), each),
        ) &&
        removals.delete(key),
    );
    const blocking = [...removals].filter(
      (key) =>
        stage.workloads.some((each) => blocks(containersOf(key, observed.containers), each)) &&
        removals.delete(key),
    );
    const making = blocking.flatMap((each) => remove(each, 'replaced'));
    const awaitingRoutes = stage.workloads.flatMap((each) =>
      whole && routeHolders(each, unchanged).length > 0 ? [each.service] : [],
    );
    unchanged = unchanged.filter((each) => !stage.workloads.some(({ service }) => service === each.service));
    const parts = splitStage(stage, observed.containers).map((part) => ({
      steps: planStage(part, changes, part.balancers && !hasBalancer ? naming.first() : [], planning).map(
        (step) => ({ ...step, awaitingRoutes }),
      ),
      workloads: part.workloads.filter(({ spec }) => !spec.isBuiltIn),
      isJob: part.workloads.some(({ spec }) => spec.isJob),
      ...(part.workloads[0]?.role === 'plain' && { group }),
    }));
    const yielding = overlapping.flatMap((each) => [
      ...naming.handOver(each),
      ...removeService(each, 'replaced', planning),
    ]);
    return [
      { steps: [...making, ...before(stage.workloads, planning)], workloads: [] },
      ...parts,
      { steps: yielding, workloads: [] },
    ];
  });
  const steps = inTurns(branches, workloads, observed.containers);
  return [
    ...(hasBalancer ? naming.first() : []),
    ...steps,
    ...[...removals].flatMap((each) => remove(each, 'service removed')),
    ...naming.last(),
  ];
}

/** @param naming the steps that follow the balancers */
function planStage(
  stage: ChangeStage,
  changes: readonly ServiceChange[],
  naming: readonly Step[],
  planning: Planning,
): Step[] {
  const { desired, observed, scheduler, names, watchMs } = planning;
  const changesOf = (keys: readonly ServiceKey[]) =>
    changes.filter((change) => keys.some((key) => isSameService(change, key)));
  const own = (key: ServiceKey) =>
    containersOf(key, observed.containers).filter((each) => !scheduler?.owns(each));

  const restarted = stage.workloads.filter((each) => changesOf([each])[0]?.action === 'restart');
  const restarts = restarted.flatMap((each) => {
    const steps = restartSteps(containersOf(each, observed.containers), each.strategy ?? {}, planning);
    return announced(
      changesOf([each]),
      steps.map((step) => ({ ...step, changes: [] })),
    );
  });
  const changed = stage.workloads.filter((each) => !restarted.includes(each));
  const plain = changed.filter(({ role }) => role === 'plain');
  const branches = plain.map((each) => planPlain(each, own(each), names, mustBeHealthy(each, desired)));
  const nodes = changed.filter(({ role }) => role === 'backend');
  const scheduled = nodes.filter((each) => scheduler?.takes(each));
  const local = nodes.filter((each) => !scheduled.includes(each));
  const balancers =
    stage.balancers && desired.balancers && !scheduler ? [planBalancers(desired.balancers, observed)] : [];
  const services = local.map((each) => planNodes(each, own(each), names, observed));

  const parts = [...balancers, ...services];
  const shared = services.filter(({ batches }) => desired.whole && canShare(batches));
  // A rollback drains the bad release as soon as the good one is ready.
  const alongsideMs = desired.whole === 'rollback' ? 0 : watchMs;
  const steps: Step[] = [
    ...((stage.balancers && scheduler?.balancers(naming)) || []),
    ...(plain.length > 0
      ? [{ changes: changesOf(plain), operations: [{ do: 'together', branches } as const] }]
      : []),
    ...parts.flatMap(({ before }) => before),
    ...startTogether(parts),
    ...balancers.flatMap(({ after }) => after),
    ...(scheduler ? [] : naming),
    ...(nodes.length > 0 ? [{ changes: changesOf(nodes), operations: [] }] : []),
    ...replacement(asOneBatch(shared.flatMap(({ batches }) => batches)), watchMs, alongsideMs),
    ...services.flatMap((part) => [
      ...replacement(shared.includes(part) ? [] : part.batches, watchMs, alongsideMs),
      ...part.after,
    ]),
    // A service moves between the scheduler and ordinary containers once it serves in its new form.
    ...local.flatMap(({ service }) => scheduler?.remove(service) ?? []),
    ...(scheduled.length > 0 ? (scheduler?.update(scheduled) ?? []) : []),
    ...removal(scheduled.flatMap(own), 'replaced by tasks'),
    ...restarts,
  ];
  // Nodes that already exist may not be ready.
  const isResumed = desired.whole && changesOf(stage.workloads).some(({ action }) => action === 'start');
  if (!isResumed && !desired.awaitsAll) return steps;
  const awaited = (isResumed ? nodes : (desired.workloads ?? [])).map(({ service }) => service);
  const ready = namesOf(startedBy(steps));
  return [...steps, { operations: [call('await all', (context) => untilAllReady(awaited, ready, context))] }];
}

function startTogether(parts: readonly Part[]): Step[] {
  const starting = {
    create: parts.flatMap(({ create }) => create),
    start: parts.flatMap(({ start }) => start),
  };
  const nodes = namesOf(starting);
  if (nodes.length === 0) return [];
  return [
    {
      changes: parts.flatMap(({ changes = [] }) => changes),
      operations: [
        { do: 'start', ...starting },
        { do: 'await', nodes, keeps: true },
      ],
      always: parts.flatMap(({ always = [] }) => always),
    },
  ];
}

function mustBeHealthy({ service }: Workload, { workloads = [] }: DesiredApp): boolean {
  return workloads.some(({ dependsOn }) =>
    dependsOn.some((each) => each.service === service && each.mustBeHealthy),
  );
}

function hookStep(workload: Workload): Step {
  return {
    changes: [{ kind: 'other', action: 'run', subject: workload.service, details: ['before-deploy'] }],
    operations: [call('before-deploy', (context) => runHook(workload, context))],
  };
}

/** Drains and removes the containers of a service, including its sidecars, and releases its routes. */
function removeService(
  change: ServiceChange,
  why: 'replaced' | 'service removed',
  { observed, scheduler, names }: Planning,
): Step[] {
  const { service, role } = change;
  const containers = observed.containers.filter(
    (each) => each.service === service && each.role === role && !scheduler?.owns(each),
  );
  if (why === 'replaced') names.release(containers);
  const removing: Step[] =
    why === 'replaced' ? [{ operations: [{ do: 'remove', containers, why }] }] : removal(containers, why);
  if (role === 'plain') return announced([change], removing);
  const operations = [
    call('disconnect apps', (context) => disconnectApps(containers, context)),
    call('release routes', (context) => forgetService(service, context)),
  ];
  return announced([change], [...(scheduler?.remove(service) ?? []), ...removing, { operations }]);
}
