import { isDeepStrictEqual } from 'node:util';
import type { Log } from '@rollcall/membership';
import type { ConfigurationUpdater } from './configuration/updater.ts';
import { isBalancerError } from './errors.ts';
import { areSameRoutes } from './haproxy/state.ts';
import type { EventHistory } from './history/event-history.ts';
import type { BalancerState, Reconciler } from './reconciliation/reconciler.ts';
import { saveAwayServices } from './routes/service-files.ts';
import type { NodeFiles } from './servers/node-files.ts';

export interface BalancerFilesOptions {
  readonly configuration: ConfigurationUpdater;
  readonly nodeFiles: NodeFiles;
  readonly awayServicesPath: string;
  readonly history: EventHistory;
  readonly log: Log;
}

/** The files that a balancer writes: for the next start of HAProxy and the handler, and for users. */
export class BalancerFiles {
  readonly #options: BalancerFilesOptions;
  #problem: string | undefined;

  constructor(options: BalancerFilesOptions) {
    this.#options = options;
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** Updates all files. A failed write does not prevent the others. */
  async write(reconciler: Reconciler): Promise<void> {
    const { configuration, nodeFiles, awayServicesPath, history, log } = this.#options;
    const { registered, away, rejectedSteps } = reconciler.state;
    const errors = [
      await errorOf(nodeFiles.save(registered)),
      await errorOf(saveAwayServices(awayServicesPath, away)),
      await errorOf(history.save()),
      configuration.file.mayReload
        ? await errorOf(configuration.update(() => reconciler.content, rejectedSteps))
        : undefined,
    ];
    const error = errors.find((each) => each !== undefined);
    // Reconciliation already reports an unreachable HAProxy, and the next update writes the file.
    const problem = isBalancerError(error, 'HAPROXY_UNREACHABLE') ? undefined : error?.message;
    if (problem !== undefined && problem !== this.#problem)
      log.error({ err: error }, 'cannot update the state files');
    this.#problem = problem;
  }
}

/** Whether two states produce the same files. */
export function areSameForFiles(one: BalancerState, other: BalancerState): boolean {
  return (
    one.desired.length === other.desired.length &&
    // This is fast, because unchanged servers are identical objects.
    one.desired.every((server, index) => isDeepStrictEqual(server, other.desired[index])) &&
    one.away === other.away &&
    areSameRoutes(one.routing.routeMap, other.routing.routeMap)
  );
}

function errorOf(task: Promise<unknown>): Promise<Error | undefined> {
  return task.then(
    () => undefined,
    (error) => error,
  );
}
