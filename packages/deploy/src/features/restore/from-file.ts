import { isLive } from '../../model/container.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { SecretTexts } from '../../state/secrets.ts';
import { findTargets } from '../../state/targets.ts';
import { dataAccess } from '../backups/transfer.ts';
import { requireWorkload } from './desired.ts';
import type { LocalFile, RestoreTarget } from './stage.ts';

/** Makes a file the source of a restore. @throws CliError `SERVICE_UNKNOWN`, `VOLUME_ABSENT` */
export async function fileTarget(
  service: string,
  file: LocalFile,
  cluster: Cluster,
): Promise<{ target: RestoreTarget; secrets: SecretTexts }> {
  const isDown = !findTargets(cluster, service).some(isLive);
  const workload = requireWorkload(service, cluster);
  const { backup, secrets } = await dataAccess(workload, 'volumes', cluster);
  const unknown = { time: '', reason: '', lineage: '', origin: '', bytes: 0, isEmpty: false };
  const snapshot = { ...unknown, ...backup.spec.backup, id: 'file' };
  return { target: { workload, backup, snapshot, file: { ...file, isDown } }, secrets };
}
