/** What a step announces in the printed plan. */

import type { Spec } from '../model/container.ts';
import type { ServiceKey } from '../state/workload.ts';

/** A line of the printed plan. */
export type Change =
  | ServiceChange
  | BalancerChange
  | {
      readonly kind: 'other';
      readonly action: string;
      readonly subject: string;
      readonly details: readonly string[];
    };

export interface BalancerChange {
  readonly kind: 'balancer';
  readonly node: string;
  readonly action: 'create' | 'replace' | 'restart' | 'start' | 'remove';
  readonly reasons: readonly string[];
  /** Clients of the balancer are refused for a few seconds. */
  readonly closesPorts?: boolean;
  readonly spec?: Spec | undefined;
}

export interface ServiceChange extends ServiceKey {
  readonly kind: 'service';
  /** `run` is for a job, or a script that has finished. `start` is for containers that are up to date, but stopped. */
  readonly action: 'create' | 'replace' | 'restart' | 'scale' | 'start' | 'run' | 'remove';
  /** The names of what differs. They never include the value of a variable, a setting or a secret. */
  readonly reasons: readonly string[];
  readonly countBefore: number;
  readonly count: number;
  readonly spec?: Spec | undefined;
}

export function otherChange(action: string, subject: string, ...details: string[]): Change {
  return { kind: 'other', action, subject, details };
}

export function serviceChanges(changes: readonly Change[]): ServiceChange[] {
  return changes.filter((change) => change.kind === 'service');
}

/** Whether the service starts to run a new spec, which is when its `before-deploy` and its jobs run. */
export function isDeployed({ action, count, countBefore }: ServiceChange): boolean {
  // A spec that was deployed with 0 nodes has never run.
  return count > 0 && (action === 'replace' || action === 'run' || countBefore === 0);
}
