/** Finds the backups of an app, and the services that they save. */

import { isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { serviceNames } from '../../model/nodes.ts';
import { countOf } from '../../plan/changes.ts';
import type { Cluster } from '../../state/cluster.ts';
import { type ServiceKey, serviceContainers, serviceKeys, type Workload } from '../../state/workload.ts';
import { didYouMean } from '../../support/closest.ts';
import { msg, suggest } from '../../support/message.ts';
import { type BackupSpec, backupSpec } from './spec.ts';

export type Backup = Workload & { readonly spec: BackupSpec };

export function backupsAmong<Each extends Workload>(workloads: readonly Each[] = []): (Each & Backup)[] {
  return workloads.filter((each): each is Each & Backup => each.spec.backup !== undefined);
}

/** A service as its newest container has it, preferably a running one. */
export function runningWorkload(
  service: string,
  cluster: Cluster,
): (Workload & { imageId: string }) | undefined {
  const own = serviceContainers(cluster)
    .filter((each) => each.service === service)
    .sort((a, b) => Number(isLive(b)) - Number(isLive(a)) || b.createdAt.getTime() - a.createdAt.getTime());
  const [first] = own;
  if (!first?.spec || first.role === 'balancer') return undefined;
  const { role, spec, imageId } = first;
  return { service, role, spec, imageId, count: countOf(own), dependsOn: [] };
}

export function runningBackups(cluster: Cluster) {
  return backupsAmong(
    serviceNames(cluster.containers).flatMap((each) => runningWorkload(each, cluster) ?? []),
  );
}

/**
 * @param services the backed-up services to select; all if it is empty
 * @throws CliError `BACKUP_ABSENT`, `SERVICE_UNKNOWN`
 */
export function deployedBackups(cluster: Cluster, services: readonly string[] = []) {
  const backups = runningBackups(cluster);
  if (backups.length === 0) throw backupsOff(cluster.name);
  requireBackedUp(
    services,
    backups.map(({ spec }) => spec.backup.service),
  );
  return backups.filter(({ spec }) => services.length === 0 || services.includes(spec.backup.service));
}

export function backupsOff(app: string): CliError {
  return new CliError('BACKUP_ABSENT', `backups are not set up for ${app}`, {
    advice: msg`Add x-rollcall.backup with a repository to the Compose file, and run ${suggest('deploy')}.`,
  });
}

/** @throws CliError `SERVICE_UNKNOWN` */
export function requireBackedUp(services: readonly string[], known: readonly string[]): void {
  const unknown = services.find((each) => !known.includes(each));
  if (unknown === undefined) return;
  throw new CliError('SERVICE_UNKNOWN', `"${unknown}" has no backups${didYouMean(unknown, known)}`, {
    advice: `Services with backups: ${[...new Set(known)].join(', ')}.`,
  });
}

/**
 * The backups after a rollback. Each keeps its repository, password and schedule, and follows its service's image,
 * login and volumes.
 */
export function followingBackups(
  restored: readonly Workload[],
  removed: readonly ServiceKey[],
  cluster: Cluster,
) {
  const untouched = serviceKeys(serviceContainers(cluster))
    .filter(({ service }) => ![...restored, ...removed].some((each) => each.service === service))
    .flatMap(({ service }) => runningWorkload(service, cluster) ?? []);
  const specs = [...restored, ...untouched].map(({ spec }) => spec);
  const workloads: Backup[] = [];
  const obsolete: ServiceKey[] = [];
  for (const backup of runningBackups(cluster).filter(({ spec }) => spec.backup.kind !== 'certificates')) {
    const target = specs.find(({ service }) => service === backup.spec.backup.service);
    const spec = target && backupSpec(backup.spec, target, specs, cluster.name);
    if (!spec) obsolete.push({ service: backup.service, role: backup.role });
    else
      workloads.push({
        ...backup,
        spec,
        imageId: spec.image === backup.spec.image ? backup.imageId : undefined,
      });
  }
  return { workloads, obsolete };
}
