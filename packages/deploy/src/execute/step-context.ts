import type { DesiredContainer, FoundContainer } from '../model/container.ts';
import type { DeployContext } from '../state/context.ts';
import type { Watch } from './watch.ts';

/** What an execution has done so far. After a crash, the next command observes the containers instead. */
export class Journal {
  /** The IDs of the containers that were created. */
  readonly created = new Map<DesiredContainer, string>();
  /** The IDs of the containers that were started. */
  readonly started = new Set<string>();
  /** The containers that were drained or stopped, by ID. A rollback waits only for those that were ready. */
  readonly displaced = new Map<string, { readonly wasReady: boolean }>();
  /** The restart policies that Compose's containers had before they were retired, by ID. They have no spec for it. */
  readonly restartPolicies = new Map<string, string>();
  /** The anonymous volumes that were restored for the first container of each service, as `inheritedVolumes`. */
  readonly filled = new Map<string | undefined, Record<string, string>>();
  /** The hooks and jobs that were started, which no rollback reverts, and whether each has succeeded. */
  readonly migrations = new Map<string, boolean>();
  /** The IDs of the snapshots from before the change, by service. */
  readonly snapshots = new Map<string, string>();
  /** The nodes that were ready before a balancer or a sidecar was replaced. */
  serving: readonly string[] = [];
  /** The stops that continue while the next batch starts. */
  stopping: Promise<unknown> = Promise.resolve();
  /** The workers that are finishing a job. Each function waits for one, and removes it. */
  readonly leaving = new Map<string, () => Promise<void>>();
}

export interface StepContext extends DeployContext {
  readonly journal: Journal;
  readonly watch: Watch;
  /** Runs for each stopped container, which is not removed if this fails. @returns true if it is now a kept container */
  readonly beforeRemoval?:
    | ((container: FoundContainer, context: StepContext) => Promise<unknown>)
    | undefined;
  /** Pulls or wraps an unresolved image, once. @returns its ID */
  imageOf(
    container: Pick<DesiredContainer, 'role' | 'spec'> & { readonly imageId: string | undefined },
  ): Promise<string>;
}
