import { collectSecrets } from '../../cluster/secrets.ts';
import type { DesiredContainer, OneOff } from '../../model/container.ts';
import { plainContainers } from '../../model/labels.ts';
import type { DeployContext } from '../context.ts';
import { create } from '../reconcile/lifecycle.ts';
import { requireRunnable } from '../reconcile/require-runnable.ts';

/**
 * Creates a one-off container, and does not start it. It gets neither the gossip key nor a node's anonymous volumes.
 *
 * @returns its ID
 * @throws CliError also `NETWORK_ABSENT`, `SECRET_ABSENT`
 */
export async function createOneOff(
  container: DesiredContainer & { readonly oneOff: OneOff },
  context: DeployContext,
): Promise<string> {
  const { engine, containers } = context;
  await requireRunnable([container.spec], engine);
  const holders = [...containers, ...plainContainers(context)];
  const secrets = await collectSecrets([container.spec], context.secrets, holders, engine);
  return await create(container, { ...context, secrets, keyFile: undefined, renewsVolumes: true });
}
