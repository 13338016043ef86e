import { CliError } from '../../model/errors.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';

const AGE_MS_MAX = 3_000;

/**
 * Lets the checks of one wait share a snapshot. They inspect their nodes anyway, whereas a list costs the containerd
 * store a lookup for every container on the server.
 */
export class RecentSnapshot {
  readonly #context: Pick<DeployContext, 'read' | 'clock'>;
  #last: { readonly cluster: Cluster; readonly at: number } | undefined;

  constructor(context: Pick<DeployContext, 'read' | 'clock'>) {
    this.#context = context;
  }

  /** A check that fails, or has a bad result, counts only with a new snapshot. */
  async check<Result>(
    run: (cluster: Cluster) => Promise<Result>,
    isBad: (result: Result) => boolean,
  ): Promise<Result> {
    const { read, clock } = this.#context;
    if (this.#last && clock.now() - this.#last.at < AGE_MS_MAX) {
      try {
        const result = await run(this.#last.cluster);
        if (!isBad(result)) return result;
      } catch (error) {
        // This is how the engine reports a container that has been removed.
        if (!(error instanceof CliError && error.code === 'ENGINE_FAILED')) throw error;
      }
    }
    const cluster = await read();
    // Only a new snapshot shows a balancer that returns, or the state of a task on another host.
    const isSteady = cluster.containers.every(
      ({ host, role, state }) => host === undefined && (role !== 'balancer' || state === 'running'),
    );
    this.#last = isSteady ? { cluster, at: clock.now() } : undefined;
    return await run(cluster);
  }
}
