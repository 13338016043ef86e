/** Reads everything that a rehearsal needs from production, which may change once the lock is released. */

import { holdsDatabase, isDump } from '../../model/built-in.ts';
import { isLive } from '../../model/container.ts';
import { copiesOf } from '../../model/copies.ts';
import { SQL_SERVER } from '../../model/data-stores.ts';
import { CliError } from '../../model/errors.ts';
import { isAnonymous } from '../../model/mounts.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { DriverContext } from '../../plan/driver.ts';
import { plannedMounts, writtenMounts } from '../../plan/risks/data.ts';
import { allContainers } from '../../state/cluster.ts';
import { collectSecrets } from '../../state/secrets.ts';
import { containersOf, serviceContainers, serviceKeys, type Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { type Backup, backupsOff, runningBackups, runningWorkload } from '../backups/deployed.ts';
import { dataAccess } from '../backups/transfer.ts';
import { ownersOf, requireWorkload } from '../restore/desired.ts';
import { planParts } from '../restore/parts.ts';
import type { Needs, RehearsalContext } from './sandbox.ts';
import { type CopiedRelease, type CopiedService, copiedRelease, outsideDatabases } from './services.ts';
import { type ChosenSnapshot, chooseSnapshots } from './snapshots.ts';
import { Storage } from './storage.ts';

/** A dump needs room for itself, for the tables, and for their indexes and log. */
const DISK_PER_DUMP_BYTE = 3;
/** Most of what a database uses beyond this is cache. */
const DATABASE_MEMORY_MAX = 256e6;
/** For a service that is stopped, or runs as a scheduler's tasks. */
const UNKNOWN_MEMORY = 200e6;
const OWN_MEMORY = 100e6;

/** @throws CliError `BACKUP_ABSENT`, `BACKUP_FAILED`, `REHEARSAL_FAILED` */
export async function prepareRehearsal(desired: DesiredApp, context: RehearsalContext & DriverContext) {
  const { name, engine } = context;
  const backups = runningBackups(context).filter(({ spec }) => spec.backup.kind !== 'certificates');
  const dumped = backups.flatMap(({ spec: { backup } }) => (isDump(backup.kind) ? backup.service : []));
  const { workloads = [], copies = [] } = desired;
  const deployed = serviceKeys(serviceContainers(context)).flatMap(({ service }) => {
    const workload = runningWorkload(service, context);
    const { dependsOn = [] } = workloads.find((each) => each.service === service) ?? {};
    return workload ? { ...workload, dependsOn } : [];
  });
  const running = copiedRelease(await resolve(deployed, context), dumped);
  const next = copiedRelease(await resolve(workloads, context), dumped);
  const notes = missingDatabases(outsideDatabases(next, [...workloads, ...deployed]), running, backups);
  if (backups.length === 0) throw backupsOff(name);
  const data = await all(await chooseSnapshots(backups, desired.skipsBackups === true, context), (each) =>
    withClient(each, context),
  );
  const mountsOf = (workload: Workload) =>
    writtenMounts(containersOf(workload, serviceContainers(context)).slice(0, 1));
  const parts = planParts(await ownersOf(data, mountsOf, context), []);
  const services = [running, next].flatMap(({ backing, migrations, servers }) => [
    ...backing,
    ...migrations,
    ...servers,
  ]);
  const specs = [...services, ...data.map(({ client }) => client)].map(({ spec }) => spec);
  const storage = new Storage(
    specs,
    data.map(({ snapshot: { service, kind } }) => ({
      parts: parts.filter((each) => each.service === service),
      isDump: isDump(kind),
    })),
  );
  const given = new Map([...(desired.secrets ?? []), ...data.flatMap(({ secrets }) => [...secrets])]);
  const secrets = await collectSecrets(
    [...specs, ...backups.map(({ spec }) => spec)],
    given,
    allContainers(context),
    engine,
  );
  for (const copy of copies)
    if (copiesOf(services).has(copy.volume)) await engine.hostFiles.upload(name, copy);
  const disk = sum(
    data.map(({ snapshot: { bytes, kind } }) => bytes * (isDump(kind) ? DISK_PER_DUMP_BYTE : 1)),
  );
  const needs: Needs = { volumes: storage.volumes, disk, memory: await neededMemory(running, context) };
  return { running, next, data, storage, secrets, needs, notes };
}

export type Prepared = Awaited<ReturnType<typeof prepareRehearsal>>;

const sum = (numbers: readonly number[]) => numbers.reduce((total, each) => total + each, 0);

/** An anonymous volume counts by its name, so that both releases get the same copy of it. */
async function resolve(workloads: readonly Workload[], context: RehearsalContext): Promise<CopiedService[]> {
  const own = workloads.filter(({ spec, count }) => !spec.isBuiltIn && count > 0);
  return await all(own, async (workload) => {
    const imageId = await context.imageOf(workload);
    const { config = {} } = (await context.engine.finishedImage(imageId)) ?? {};
    const { spec } = workload;
    const [{ mounts = [] } = {}] = containersOf(workload, serviceContainers(context));
    const planned = plannedMounts(spec, Object.keys(config.Volumes ?? {}));
    const inherited = mounts
      .filter(
        (each) => isAnonymous(each) && planned.some(({ path, source }) => path === each.path && !source),
      )
      .map(({ source, path }) => [path, `${source}:${path}`]);
    return {
      ...workload,
      imageId,
      config,
      spec: { ...spec, volumes: { ...spec.volumes, ...Object.fromEntries(inherited) } },
    };
  });
}

/** @returns them as notes, if the copy has another database to migrate */
function missingDatabases(
  outside: readonly string[],
  { backing }: CopiedRelease,
  backups: readonly Backup[],
): string[] {
  const entries = backups.map(({ spec }) => spec.backup);
  const unsaved = backing.filter(
    ({ service, spec }) => SQL_SERVER.test(spec.image) && !entries.some((each) => each.service === service),
  );
  const notes = [
    ...outside,
    ...unsaved.map(({ service }) => `${service} has no backups, so its copy is empty`),
  ];
  if (notes.length === 0 || entries.some(({ kind }) => holdsDatabase(kind))) return notes;
  throw new CliError('REHEARSAL_FAILED', `cannot rehearse: ${notes[0]}`, {
    advice:
      "A rehearsal needs a database among the app's services, with a deployed entry under x-rollcall.backup.services.",
  });
}

async function withClient(chosen: ChosenSnapshot, context: DriverContext) {
  const workload = requireWorkload(chosen.snapshot.service, context);
  const { backup: client, secrets } = await dataAccess(workload, 'sqlite', context);
  return { ...chosen, workload, client, secrets };
}

/** One container of each service, and a migration that is as large as the largest server. */
async function neededMemory({ backing, servers }: CopiedRelease, context: RehearsalContext): Promise<number> {
  const usage = async (workload: Workload) => {
    const container = containersOf(workload, serviceContainers(context)).find(isLive);
    return (container && (await context.engine.memoryUsage(container.id))) || UNKNOWN_MEMORY;
  };
  const [stores, apps] = await Promise.all([all(backing, usage), all(servers, usage)]);
  return sum([
    OWN_MEMORY,
    ...stores.map((bytes) => Math.min(bytes, DATABASE_MEMORY_MAX)),
    ...apps,
    Math.max(0, ...apps),
  ]);
}
