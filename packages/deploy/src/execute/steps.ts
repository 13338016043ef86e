/** The vocabulary of a plan. */

import type { DesiredContainer, FoundContainer } from '../model/container.ts';
import type { Risk } from '../model/risk.ts';
import type { Text } from '../support/message.ts';
import type { PlainExpectation } from '../verify/readiness/plain.ts';
import type { Change } from './change.ts';
import type { StepContext } from './step-context.ts';

/** Operations that succeed or are rolled back together. */
export interface Step {
  /** The lines of the printed plan that begin with this step. */
  readonly changes?: readonly Change[];
  /** For the user to confirm. */
  readonly risks?: readonly Risk[];
  readonly operations: readonly Operation[];
  /** Runs if an operation fails. It reverts only what was done. */
  readonly rollback?: {
    readonly operations: readonly Operation[];
    /** Completes "rolling back". */
    readonly subject?: string;
    /** Added to the error's advice. */
    readonly outcome: Text;
  };
  /** Runs after all operations have succeeded. From here on, the step cannot be rolled back. */
  readonly cleanup?: readonly Operation[];
  /** Runs after Ctrl-C, for what must not stay behind unattended. */
  readonly onInterrupt?: readonly Operation[];
  /** Runs last, unless the engine or the lock was lost. */
  readonly always?: readonly Operation[];
  /** The old nodes with which `verify` compares the new ones. */
  readonly baseline?: readonly FoundContainer[];
  /** The balancers hold the requests for these services until the cleanup. */
  readonly holds?: readonly string[];
  /** The nodes of these services are ready without a route, which they get when another service gives it up. */
  readonly awaitingRoutes?: readonly string[];
  /** A failure between these two steps returns the whole app to its previous release. */
  readonly release?: 'begin' | 'commit';
}

/** A container that exists, or that an earlier operation creates. */
export type ContainerRef = { readonly node: string; readonly id?: string };

export interface Starting {
  readonly create: readonly DesiredContainer[];
  readonly start: readonly FoundContainer[];
}

/** When a branch may begin. The numbers are the indexes of other branches. */
export interface Turn {
  /** These must have succeeded. */
  readonly after: readonly number[];
  /** These must have begun. */
  readonly afterStart: readonly number[];
  /** It may run alongside these. Any other branch must be over, or stuck on containers that do not become ready. */
  readonly alongside: readonly number[];
}

export type Operation =
  /** Creates containers ahead of their `start`, or as placeholders. */
  | { readonly do: 'create'; readonly containers: readonly DesiredContainer[] }
  /** With `closesGap`, the predecessors have just stopped, so Ctrl-C does not prevent the start. */
  | ({ readonly do: 'start'; readonly closesGap?: true } & Starting)
  /** Waits until nodes are ready. */
  | {
      readonly do: 'await';
      readonly nodes: readonly string[];
      /** Tells the user that they stay if they do not become ready. */
      readonly keeps?: true;
      /** Also waits for the nodes that served before a balancer or a sidecar was replaced. */
      readonly withServing?: true;
    }
  /** Waits until a plain container is ready, or has finished. */
  | ({ readonly do: 'await plain'; readonly container: ContainerRef } & PlainExpectation)
  /** Waits until new nodes have been ready for `forMs`, and judges all new nodes of the step by their responses. */
  | {
      readonly do: 'verify';
      readonly nodes: readonly string[];
      readonly forMs: number;
      /** Earlier new nodes, whose watch time must also be over. */
      readonly completing?: readonly string[];
      /** The old nodes that are displaced next. */
      readonly retiring?: readonly FoundContainer[];
    }
  /** Takes old nodes out of rotation while the new ones stay under watch. */
  | {
      readonly do: 'drain';
      readonly containers: readonly FoundContainer[];
      readonly afterwards: 'keep' | 'stop' | 'stop in background';
    }
  /** Stops containers whose successors must run alone, so that not even a reboot starts them. */
  | {
      readonly do: 'retire';
      readonly containers: readonly ContainerRef[];
      readonly successors?: readonly ContainerRef[];
    }
  /** Reverts `drain` and `retire`. An interrupted command may have displaced those in `regardless`. */
  | {
      readonly do: 'restore';
      readonly containers: readonly FoundContainer[];
      readonly regardless: readonly FoundContainer[];
    }
  /** Stops and removes containers, and keeps their logs and volumes. */
  | {
      readonly do: 'remove';
      readonly containers: readonly ContainerRef[];
      /** Undefined prints nothing. */
      readonly why: string | undefined;
      /** Nothing needs their names or volumes, so a busy worker may finish its job while the plan continues. */
      readonly mayLeave?: boolean;
      /** The history, which would hold them, is deleted too. */
      readonly discardsLogs?: true;
      /** Skips the operation if any of these is drained or stopped. */
      readonly unlessDisplaced?: readonly FoundContainer[];
    }
  /** Runs lists of steps concurrently, or as their `turns` allow. */
  | {
      readonly do: 'together';
      readonly branches: readonly (readonly Step[])[];
      readonly turns?: readonly Turn[];
    }
  /** Anything else, such as a job, a network, or a driver's update of a service. */
  | { readonly do: 'call'; readonly name: string; readonly run: (context: StepContext) => Promise<unknown> };

export type OperationOf<Kind extends Operation['do']> = Extract<Operation, { do: Kind }>;

export function call(name: string, run: (context: StepContext) => Promise<unknown>): Operation {
  return { do: 'call', name, run };
}

/** Returns no step for no containers. */
export function removal(containers: readonly FoundContainer[], why: string): Step[] {
  const mayLeave = containers.every(({ mounts }) => !mounts.some(({ isWritable }) => isWritable));
  return containers.length > 0 ? [{ operations: [{ do: 'remove', containers, why, mayLeave }] }] : [];
}

/** Puts lines of the printed plan on the first of the steps. Without a step, there is nothing to print. */
export function announced(changes: readonly Change[], steps: readonly Step[]): Step[] {
  return steps.map((step, index) =>
    index === 0 ? { ...step, changes: [...changes, ...(step.changes ?? [])] } : step,
  );
}

/** Turns steps into one, to which operations can be added before and after them. */
export function nested(steps: readonly Step[]): Required<Pick<Step, 'changes' | 'risks' | 'operations'>> {
  return {
    changes: steps.flatMap(({ changes = [] }) => changes),
    risks: steps.flatMap(({ risks = [] }) => risks),
    operations: [{ do: 'together', branches: [steps] }],
  };
}

/** The containers that steps create or start, unless they fail. */
export function startedBy(steps: readonly Step[]): Starting {
  const parts = steps
    .flatMap(({ operations }) => operations)
    .flatMap((operation): Starting[] => {
      if (operation.do === 'together') return operation.branches.map(startedBy);
      if (operation.do === 'create') return [{ create: operation.containers, start: [] }];
      return operation.do === 'start' ? [operation] : [];
    });
  return {
    create: [...new Set(parts.flatMap(({ create }) => create))],
    start: parts.flatMap(({ start }) => start),
  };
}

export function namesOf({ create, start }: Starting): string[] {
  return [...create, ...start].map(({ node }) => node);
}

/** The steps for the balancers or for one service. The containers to start do so together with those of other parts. */
export interface Part extends Starting, Pick<Step, 'changes' | 'always'> {
  readonly before: readonly Step[];
  readonly after: readonly Step[];
}
