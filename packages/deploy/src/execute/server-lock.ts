import type { Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';

/** Runs an action under the server's lock, with a new snapshot. */
export async function exclusively<Context extends Pick<DeployContext, 'read' | 'lockServer'>>(
  context: Context,
  action: (locked: Context & Cluster) => Promise<unknown>,
): Promise<void> {
  await context.lockServer(async () => action({ ...context, ...(await context.read()) }));
}
