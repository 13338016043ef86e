/** Works out what a restore touches. It only reads. */

import { isDump } from '../../model/built-in.ts';
import { type FoundContainer, isLive, isPlaceholder } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { leavingContainers } from '../../model/labels.ts';
import { isAnonymous, type Mount, mountOf } from '../../model/mounts.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { halfReplaced } from '../../state/overview/unfinished.ts';
import type { History } from '../../state/releases/history.ts';
import { containersOf, serviceContainers, serviceKeys, type Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';
import { readyNow } from '../../verify/readiness/wait.ts';
import { databaseMounts } from '../backups/database-mounts.ts';
import { runningBackups, runningWorkload } from '../backups/deployed.ts';
import { repositoryDirectory } from '../backups/program.ts';
import { backedUpVolumes, dataVolumes } from '../backups/spec.ts';
import { type DataOwner, locationsOf, planParts } from './parts.ts';
import type { DesiredRestore } from './plan.ts';
import { describeContainers } from './pruned.ts';
import type { Part, RestoreRecord, Writer, WriterWorkload } from './record.ts';
import type { RestoreTarget } from './stage.ts';
import { keptName } from './swap.ts';
import { findWriters, rejectOtherWriters } from './writers.ts';

export interface RestoreRequest {
  readonly mode: 'restore' | 'check';
  readonly targets: readonly RestoreTarget[];
  /** The earlier restore whose replaced data is the source. */
  readonly undoes?: Pick<RestoreRecord, 'kept' | 'services'> | undefined;
  readonly migrates: boolean;
}

/** @throws CliError `NOT_READY`, `SERVICE_UNKNOWN`, `VOLUME_IN_USE` */
export async function desiredRestore(
  { mode, targets, undoes, migrates }: RestoreRequest,
  history: History,
  context: DeployContext,
): Promise<DesiredRestore> {
  const containers = serviceContainers(context);
  const mountsOf = (service: string) => {
    const own = containers.filter((each) => each.service === service);
    return (own.find(isLive) ?? own[0])?.mounts ?? [];
  };
  const running = (service: string) => fileOwner(requireWorkload(service, context), mountsOf(service));
  const owners =
    undoes?.services.map(running) ?? (await ownersOf(targets, ({ service }) => mountsOf(service), context));
  const services = owners.map(({ service }) => service);
  const backups = runningBackups(context);
  const separate = containers
    .filter(({ service }) => backups.some(({ spec }) => spec.backup.service === service))
    .flatMap(({ spec, mounts }) =>
      locationsOf({ spec, mounts: mounts.filter(({ isWritable }) => isWritable) }),
    );
  const parts = planParts(owners, [...separate, ...repositoryDirectories(backups)]);
  const writers = mode === 'check' ? [] : await readWriters(services, parts, history, context);
  const snapshots = targets
    .filter(({ file }) => !file)
    .map(({ snapshot, latest = snapshot }) => ({
      service: snapshot.service,
      id: snapshot.id,
      latest: latest.id,
    }));
  const record = { services, kept: keptName(context.name, new Date()), parts, writers, migrates, snapshots };
  return { ...resumedRestore(record, context), mode, targets, ...(undoes && { undoes: undoes.kept }) };
}

export function resumedRestore(record: RestoreRecord, cluster: Cluster): DesiredRestore {
  const writers = record.writers.flatMap((writer): WriterWorkload[] => {
    const workload = runningWorkload(writer.service, cluster) ?? writer.containers?.[0];
    const dependsOn = writer.dependsOn.map((service) => ({ service, mustBeHealthy: false }));
    return workload ? [{ ...workload, ...writer, dependsOn }] : [];
  });
  return { mode: 'resume', record, writers, targets: [] };
}

/** @throws CliError `SERVICE_UNKNOWN` */
export function requireWorkload(service: string, cluster: Cluster): Workload {
  const workload = runningWorkload(service, cluster);
  if (workload) return workload;
  throw new CliError('SERVICE_UNKNOWN', `${service} has no container whose data could be restored`, {
    advice: msg`Define it in the Compose file, and run ${suggest('deploy')}.`,
  });
}

export function repositoryDirectories(backups: readonly Workload[]): string[] {
  return backups.flatMap(({ spec }) => repositoryDirectory(spec) ?? []);
}

/** Those with the most consistent kind of snapshot come first. The images of the databases must be resolved. */
export async function ownersOf(
  targets: readonly RestoreTarget[],
  mountsOf: (workload: Workload) => readonly Mount[] | Promise<readonly Mount[]>,
  cluster: Cluster,
): Promise<DataOwner[]> {
  const { engine } = cluster;
  const savedAsFiles = [...runningBackups(cluster), ...targets.map(({ backup }) => backup)].flatMap(
    ({ spec }) => (spec.backup && !isDump(spec.backup.kind) ? Object.values(backedUpVolumes(spec)) : []),
  );
  const rank = ({ snapshot }: RestoreTarget) => ['sqlite', 'volumes'].indexOf(snapshot.kind);
  return await all(
    targets.toSorted((a, b) => rank(a) - rank(b)),
    async ({ workload, backup, snapshot }) => {
      if (!workload) {
        const mounts = Object.entries(backedUpVolumes(backup.spec)).map((entry) => mountOf(...entry));
        return { service: snapshot.service, mounts, data: mounts };
      }
      const owner = fileOwner(workload, await mountsOf(workload));
      if (!isDump(snapshot.kind))
        return { ...owner, data: owner.data.filter(({ path }) => path in dataVolumes(workload.spec)) };
      const { spec, imageId = spec.image } = workload;
      const [volumes, variables = {}] = await Promise.all([
        engine.imageVolumes(imageId),
        engine.imageVariables(imageId),
      ]);
      const written = databaseMounts({ spec, mounts: owner.data }, { volumes, variables });
      const saved = owner.data.filter(
        (each) => !written.includes(each) && each.path in backedUpVolumes(backup.spec),
      );
      // A volume that it shares is restored with the service that lists it.
      const data = [...written, ...saved].filter(
        ({ path, source }) => !(path in backedUpVolumes(backup.spec) && savedAsFiles.includes(source)),
      );
      return { ...owner, data, onlyFiles: saved };
    },
  );
}

function fileOwner({ service, spec }: Workload, mounts: readonly Mount[]): DataOwner {
  const data = mounts.filter(
    (each) => each.isWritable && (isAnonymous(each) || each.path in dataVolumes(spec)),
  );
  return { service, spec, mounts, data };
}

async function readWriters(
  restored: readonly string[],
  parts: readonly Part[],
  history: History,
  context: DeployContext,
): Promise<Writer[]> {
  // Jobs run again in the order in which they ran last.
  const containers = serviceContainers(context).sort((a, b) => a.createdAt.getTime() - b.createdAt.getTime());
  rejectOtherWriters(
    parts,
    [...containers, ...leavingContainers(context)].map(({ id }) => id),
    context,
  );
  const workloads = serviceKeys(containers).flatMap(({ service }) => {
    const { dependsOn = [] } = history.current?.services.find((each) => each.service === service) ?? {};
    const workload = runningWorkload(service, context);
    return workload ? [{ ...workload, dependsOn }] : [];
  });
  const isUp = (each: FoundContainer) => isLive(each) || each.state === 'restarting';
  const ready = await readyNow(
    containers.filter((each) => each.role === 'backend' && isLive(each)),
    context,
  );
  return findWriters(workloads, restored, parts, context).map(({ service, role, count, spec, dependsOn }) => {
    if (halfReplaced(context).some((each) => each.service === service)) {
      throw new CliError(
        'NOT_READY',
        `${service} cannot be stopped for a restore, because its deploy was interrupted`,
        {
          advice: msg`Run ${suggest('deploy')} or ${suggest('rollback')} first.`,
        },
      );
    }
    const own = containersOf({ service, role }, containers).filter((each) => !isPlaceholder(each));
    const mustRun = restored.includes(service) || spec.isJob === true;
    const starting = mustRun && !own.some(isUp) ? own : own.filter(isUp);
    return {
      service,
      role,
      count,
      nodes: starting.map(({ node }) => node),
      isRequired:
        mustRun || starting.some((each) => (role === 'plain' ? isLive(each) : ready.includes(each))),
      containers: describeContainers(own),
      wasDown: !own.some(isUp),
      dependsOn: dependsOn.map((each) => each.service),
    };
  });
}
