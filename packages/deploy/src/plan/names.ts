/** Plans the name holders of an app's services. */

import { otherChange, type ServiceChange } from '../execute/change.ts';
import { ensureHelper, nameHolder, removeHelpers } from '../execute/helpers.ts';
import { holderModel } from '../execute/holders.ts';
import { call, type Step } from '../execute/steps.ts';
import { isLive } from '../model/container.ts';
import { addressingOf, type DesiredName, desiredName, type NameHolder } from '../model/name-holders.ts';
import { newestNode, serviceNames } from '../model/nodes.ts';
import { containersOf, type Dependency, isSameService, type Workload } from '../state/workload.ts';
import { all } from '../support/async.ts';
import type { DesiredApp } from './desired.ts';
import type { Observed } from './observed.ts';
import type { Planning } from './planning.ts';
import type { Scheduler } from './scheduler.ts';

interface NameChange {
  readonly action: 'create' | 'connect' | 'replace';
  readonly name: DesiredName;
  readonly old: NameHolder | undefined;
}

export class NamePlan {
  /** The running balancers may not support holders, so the first ones start after the balancers have changed. */
  readonly needsBalancers: boolean;
  readonly #changes: readonly NameChange[];
  readonly #unused: readonly NameHolder[];
  readonly #services: readonly ServiceChange[];
  readonly #observed: Observed;
  readonly #scheduler: Scheduler | undefined;

  constructor(services: readonly ServiceChange[], { desired, observed, scheduler }: Planning) {
    const holders = scheduler?.nameHolders ?? observed.nameHolders;
    const wanted = wantedNames(desired, observed);
    this.#changes = wanted.flatMap((name) => {
      const old = holders.find(({ service }) => service === name.service);
      const action = actionFor(name, old);
      // A scheduler cannot connect a running container.
      return action ? [{ action: scheduler && old ? 'replace' : action, name, old }] : [];
    });
    this.#unused = holders.filter(({ service }) =>
      !desired.holdsNames
        ? desired.obsolete?.some((each) => each.service === service)
        : !wanted.some((each) => each.service === service),
    );
    this.needsBalancers = holders.length === 0 && wanted.length > 0;
    this.#services = services;
    this.#observed = observed;
    this.#scheduler = scheduler;
  }

  /** These precede every caller, because a program such as nginx resolves its names once, when it starts. */
  first(): Step[] {
    return this.#hold(this.#changes.filter(({ name }) => !this.takesOver(name.service)));
  }

  /** Whether a new holder takes the name from a plain container. */
  takesOver(service: string): boolean {
    return (
      this.#changes.some(({ name }) => name.service === service) &&
      this.#services.some(
        (each) => each.action === 'remove' && isSameService(each, { service, role: 'plain' }),
      )
    );
  }

  /** The steps that go with the removal of a service's containers. */
  handOver({ service, role }: ServiceChange): Step[] {
    return role === 'plain'
      ? this.#hold(this.#changes.filter(({ name }) => name.service === service))
      : this.#release(this.#unused.filter((each) => each.service === service));
  }

  /** Removes the holders of services that have become workers, or that a failed deploy never started. */
  last(): Step[] {
    return this.#release(this.#unused.filter(({ service }) => !this.#has('remove', service)));
  }

  /** The unchanged services that may have cached the address of a dependency whose name moves. */
  restarts(workloads: readonly Workload[]): ServiceChange[] {
    const moves = ({ service }: Dependency) =>
      this.takesOver(service) ||
      this.#changes.some(({ action, name }) => action === 'replace' && name.service === service) ||
      this.#unused.some((each) => each.service === service && this.#has('remove', service));
    return workloads.flatMap((workload): ServiceChange[] => {
      const { service, role, count, spec, dependsOn } = workload;
      const reasons = [
        ...new Set(dependsOn.filter(moves).map((each) => `${each.service} gets a new address`)),
      ];
      const keepsRunning =
        !this.#services.some((each) => isSameService(each, workload)) &&
        containersOf(workload, this.#observed.containers).some(isLive);
      if (reasons.length === 0 || spec.isJob || !keepsRunning) return [];
      return [{ kind: 'service', service, role, action: 'restart', reasons, countBefore: count, count }];
    });
  }

  #has(action: ServiceChange['action'], service: string): boolean {
    return this.#services.some(
      (each) => each.action === action && isSameService(each, { service, role: 'backend' }),
    );
  }

  /** A holder that comes or goes with its service is part of that line of the plan. */
  #line(action: NameChange['action'] | 'remove', service: string) {
    if ((action === 'create' || action === 'remove') && this.#has(action, service)) return [];
    return [
      otherChange(
        action,
        service,
        'name holder',
        ...(action === 'replace' ? ['its address may change'] : []),
      ),
    ];
  }

  #hold(changes: readonly NameChange[]): Step[] {
    if (changes.length === 0) return [];
    const operation =
      this.#scheduler?.holdNames(changes.map(({ name }) => name)) ??
      call('hold names', async (context) => {
        const balancer = await holderModel(context);
        await all(changes, async ({ action, name, old }) => {
          if (old && action === 'replace') await removeHelpers([old], context);
          await ensureHelper(nameHolder(name, balancer), action === 'connect' ? old : undefined, context);
        });
      });
    return [
      {
        changes: changes.flatMap(({ action, name }) => this.#line(action, name.service)),
        operations: [operation],
      },
    ];
  }

  #release(holders: readonly NameHolder[]): Step[] {
    if (holders.length === 0) return [];
    const operation =
      this.#scheduler?.releaseNames(holders) ??
      call('release names', (context) => removeHelpers(holders, context));
    return [
      { changes: holders.flatMap(({ service }) => this.#line('remove', service)), operations: [operation] },
    ];
  }
}

/** The services that a command omits keep their names. */
function wantedNames(
  { holdsNames, workloads = [], obsolete = [] }: DesiredApp,
  { cluster, containers }: Observed,
): DesiredName[] {
  if (!holdsNames) return [];
  const omitted = serviceNames(containers)
    .filter(
      (service) =>
        ![...workloads, ...obsolete].some((each) => isSameService(each, { service, role: 'backend' })),
    )
    .flatMap((service) => newestNode(containers, service) ?? []);
  return [...workloads, ...omitted].flatMap(
    ({ role, spec }) => (role === 'backend' && desiredName(spec, cluster)) || [],
  );
}

function actionFor(name: DesiredName, old: NameHolder | undefined): NameChange['action'] | undefined {
  if (!old) return 'create';
  const networks = name.endpoints.map(({ network }) => network);
  const leavesNetwork = old.networks.some((each) => !networks.includes(each));
  if (old.state !== 'running' || leavesNetwork || old.addressing !== addressingOf(name)) return 'replace';
  return old.networks.length < networks.length ? 'connect' : undefined;
}
