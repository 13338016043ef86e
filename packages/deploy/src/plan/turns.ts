/**
 * Decides which changes may begin before earlier ones are over. `service_started` does not promise that a dependency
 * becomes ready by itself: it may be waiting for its dependent.
 */

import type { Step, Turn } from '../execute/steps.ts';
import { type FoundContainer, isLive } from '../model/container.ts';
import { containersOf, type Workload } from '../state/workload.ts';
import { allDependencies } from './changes.ts';
import type { ChangeStage } from './stages.ts';

export interface Branch {
  readonly steps: readonly Step[];
  /** Empty for the balancers, built-in services and removals, which overlap with nothing. */
  readonly workloads: readonly Workload[];
  /** It runs a job or a `before-deploy`, for which everything later waits. */
  readonly isJob?: boolean;
  /** The branches of one group run concurrently. */
  readonly group?: number;
}

/** Separates the services of a stage that may have to wait for different things. Plain containers come first. */
export function splitStage(stage: ChangeStage, containers: readonly FoundContainer[]): ChangeStage[] {
  if (stage.balancers) return [stage];
  const nodes = stage.workloads.filter(({ role }) => role !== 'plain');
  const absent = nodes.filter((each) => servesNothing(each, containers));
  const keyOf = (each: Workload) => healthyDependencies(each).sort().join();
  return [
    ...stage.workloads.filter(({ role }) => role === 'plain').map((each) => [each]),
    ...[...new Set(absent.map(keyOf))].map((key) => absent.filter((each) => keyOf(each) === key)),
    nodes.filter((each) => !absent.includes(each)),
  ].flatMap((workloads) => (workloads.length > 0 ? [{ workloads }] : []));
}

/** A service that is running is only replaced after everything before it is ready. */
export function inTurns(
  planned: readonly Branch[],
  app: readonly Workload[],
  containers: readonly FoundContainer[],
): readonly Step[] {
  const branches = planned.filter(({ steps }) => steps.length > 0);
  const steps = branches.flatMap((each) => each.steps);
  if (branches.length < 2) return steps;
  const turns = branches.map(({ workloads, isJob, group }, index): Turn => {
    const earlier = (test: (other: Branch) => boolean | undefined) =>
      branches.slice(0, index).flatMap((other, at) => (test(other) ? [at] : []));
    const isPeer = (other: Branch) => group !== undefined && other.group === group;
    const dependencies = workloads.flatMap((each) => allDependencies(each, app));
    const healthy = workloads.flatMap(healthyDependencies);
    const mustBeReady = (each: Workload) =>
      healthy.includes(each.service) || (isJob && each.role === 'plain' && dependencies.includes(each));
    const mayOverlap =
      workloads.length > 0 && (isJob || workloads.every((each) => servesNothing(each, containers)));
    const isAwaited = (other: Branch) =>
      !mayOverlap || other.isJob || other.workloads.length === 0 || other.workloads.some(mustBeReady);
    return {
      after: earlier((other) => !isPeer(other) && isAwaited(other)),
      afterStart: earlier((other) => other.workloads.some((each) => dependencies.includes(each))),
      alongside: earlier(isPeer),
    };
  });
  return [
    {
      changes: steps.flatMap(({ changes = [] }) => changes),
      operations: [{ do: 'together', branches: branches.map((each) => each.steps), turns }],
    },
  ];
}

function healthyDependencies({ dependsOn }: Workload): string[] {
  return dependsOn.filter(({ mustBeHealthy }) => mustBeHealthy).map(({ service }) => service);
}

/** Whether a service has no running containers, or only those of one deploy that did not finish. */
function servesNothing(workload: Workload, containers: readonly FoundContainer[]): boolean {
  const own = containersOf(workload, containers);
  const releases = new Set(own.map(({ spec }) => spec?.release));
  return !own.some(isLive) || (workload.isUnverified === true && releases.size === 1);
}
