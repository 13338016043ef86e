/** The operations that only `rollcall down` has. */

import type { EngineNetwork } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { allContainers, type Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import { mounting, removeKeptContainers } from '../state/kept-containers.ts';
import { removeCopies } from '../state/releases/copies.ts';
import { type KeptVolume, unusedVolumes, withHolders } from '../state/volumes/unused.ts';
import { all } from '../support/async.ts';

export type VolumeReport = (volume: KeptVolume, outcome: 'kept' | 'deleted' | 'in use') => void;

export async function removeOneOffs(
  containers: readonly Pick<FoundContainer, 'id' | 'node'>[],
  { engine, progress }: DeployContext,
): Promise<void> {
  await all(containers, async ({ id, node }) => {
    progress.waiting(`${node} to stop`);
    await engine.stop(id);
    await engine.remove(id);
    progress.done(node, 'stopped and removed');
  });
}

/** @param service undefined for all */
export async function removeKept(service: string | undefined, context: DeployContext): Promise<void> {
  await removeKeptContainers(context, (kept) =>
    kept.filter((each) => (service ?? each.service) === each.service),
  );
}

export async function removeAllCopies(
  deletesData: boolean,
  { name, engine, progress }: DeployContext,
): Promise<void> {
  const volumes = await engine.hostFiles.copies(name);
  if (deletesData) await all(volumes, (volume) => engine.removeVolume(volume));
  else await removeCopies(volumes, engine, progress);
}

export async function settleVolumes(
  { cluster, report }: { readonly cluster: Cluster; readonly report: VolumeReport },
  doomed: readonly string[],
  context: DeployContext,
): Promise<void> {
  const { engine, read } = context;
  const unused = unusedVolumes(allContainers(cluster), allContainers(await read()));
  const deleted = unused.map(({ source }) => source).filter((source) => doomed.includes(source));
  if (deleted.length > 0) await removeKeptContainers(context, (kept) => mounting(kept, deleted));
  for (const volume of await withHolders(unused, context)) {
    if (!doomed.includes(volume.source)) report(volume, 'kept');
    else report(volume, (await engine.removeVolume(volume.source)) ? 'deleted' : 'in use');
  }
}

/** @throws CliError `NETWORK_IN_USE` */
export async function removeNetwork({ id, name }: EngineNetwork, { engine }: DeployContext): Promise<void> {
  const users = await engine.networkUsers(id);
  if (users.length === 0) return await engine.removeNetwork(id);
  throw new CliError('NETWORK_IN_USE', `the network "${name}" is still in use by ${users.join(', ')}`, {
    advice: 'Rollcall only stops containers that it started. Stop the others, then run this command again.',
  });
}
