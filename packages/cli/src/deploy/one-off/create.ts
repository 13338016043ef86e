import { allContainers } from '../../cluster/cluster.ts';
import { collectSecrets } from '../../cluster/secrets.ts';
import type { DesiredContainer, OneOff } from '../../model/container.ts';
import type { DeployContext } from '../context.ts';
import { create } from '../reconcile/lifecycle.ts';
import { requireRunnable } from '../reconcile/require-runnable.ts';

/**
 * Creates a one-off container, and does not start it. It gets no gossip key. With a slot, it shares the anonymous
 * volumes of that slot's node, which are not removed with it.
 *
 * @returns its ID
 * @throws CliError also `NETWORK_ABSENT`, `SECRET_ABSENT`
 */
export async function createOneOff(
  container: DesiredContainer & { readonly oneOff: OneOff },
  context: DeployContext,
): Promise<string> {
  const { engine } = context;
  await requireRunnable([container.spec], engine);
  const secrets = await collectSecrets([container.spec], context.secrets, allContainers(context), engine);
  return await create(container, { ...context, secrets, keyFile: undefined });
}
