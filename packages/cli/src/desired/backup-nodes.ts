import { all, type Cluster, collectSecrets, type DesiredApp, followingBackups } from '@rollcall/deploy';
import { type ImageHost, nodeImage } from '@rollcall/drivers';

/** Adds the backup node of a service that `rollcall deploy IMAGE` changes, because a dump uses that image's client. */
export async function withBackupNodes(
  desired: DesiredApp,
  cluster: Cluster,
  host: ImageHost,
): Promise<DesiredApp> {
  const { workloads = [] } = desired;
  const { engine, containers } = cluster;
  const following = followingBackups(workloads, [], cluster).workloads.filter(({ spec }) =>
    workloads.some(({ service }) => service === spec.backup.service),
  );
  const backups = await all(following, async (each) =>
    each.spec.hasBackupTools ? { ...each, imageId: await nodeImage(engine, each.spec, host) } : each,
  );
  const secrets = await collectSecrets(
    backups.map(({ spec }) => spec),
    new Map(),
    containers,
    engine,
  );
  return { ...desired, workloads: [...workloads, ...backups], secrets, deploysImage: true };
}
