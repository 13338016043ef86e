/** Records a restore on the server, in a marker, so that any later command can finish it. */

import * as v from 'valibot';
import type { Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { RESTORE_LABEL, specSchema } from '../../model/labels.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { restoreMarker, setMarker } from '../../state/markers.ts';
import type { Workload } from '../../state/workload.ts';
import { all, poll } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';

/** On the containers and volumes that do not outlast a restore. Its value is the cluster's name. */
export const SCRATCH_LABEL = 'rollcall.scratch';

const names = v.array(v.string());

const part = v.object({
  service: v.string(),
  /** In the service's container. */
  path: v.string(),
  /** The name of a volume, or a path on the host. */
  source: v.string(),
  /** Empty if the whole volume is mounted. */
  subpath: v.string(),
  /** The relative paths that belong to another mount. */
  spared: names,
  /** A scratch database gets the live mount, read-only. */
  hasOnlyFiles: v.exactOptional(v.boolean()),
});

const writer = v.object({
  service: v.string(),
  role: v.picklist(['backend', 'plain']),
  count: v.number(),
  /** Those to start afterwards. */
  nodes: names,
  /** The restore fails unless it becomes ready. */
  isRequired: v.boolean(),
  /** It only starts with the new data, because its old data may be lost. */
  wasDown: v.optional(v.boolean()),
  dependsOn: names,
  /** What it takes to create its containers again, because a prune removes stopped ones. */
  containers: v.optional(
    v.array(
      v.object({
        node: v.string(),
        slot: v.string(),
        spec: specSchema as v.GenericSchema<unknown, Spec>,
        imageId: v.string(),
        inheritedVolumes: v.record(v.string(), v.string()),
      }),
    ),
  ),
});

const record = v.object({
  services: names,
  /** The volume for the data that is replaced. */
  kept: v.string(),
  parts: v.array(part),
  writers: v.array(writer),
  migrates: v.boolean(),
  /** The snapshots to adopt once their data is in place. */
  snapshots: v.optional(v.array(v.object({ service: v.string(), id: v.string(), latest: v.string() }))),
});

/** A mount whose content a restore may replace. */
export type Part = v.InferOutput<typeof part>;
/** A service that is stopped in the meantime. */
export type Writer = v.InferOutput<typeof writer>;
export type RestoreRecord = v.InferOutput<typeof record>;

type Place = Pick<DeployContext, 'name' | 'engine' | 'clock'>;

/** @throws CliError `RESTORE_FAILED` if the record is unreadable */
export function unfinishedRestore({ name, all }: Pick<Cluster, 'name' | 'all'>): RestoreRecord | undefined {
  const marker = all.find((each) => each.name === restoreMarker(name));
  if (!marker) return undefined;
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), record), marker.labels[RESTORE_LABEL]);
  if (parsed.success) return parsed.output;
  throw new CliError(
    'RESTORE_FAILED',
    `another version of Rollcall has left a restore of ${name} unfinished`,
    {
      advice: msg`Run ${suggest('restore --resume')} with that version.`,
    },
  );
}

/** For commands without the cluster's lock, which cannot resume it. @throws CliError `VOLUME_IN_USE` */
export function rejectDuringRestore(cluster: Cluster, service?: string): void {
  if (!unfinishedRestore(cluster)?.writers.some((each) => each.service === (service ?? each.service))) return;
  throw new CliError('VOLUME_IN_USE', `${service ?? cluster.name} uses data whose restore has not finished`, {
    advice: msg`Wait for the restore. If it was interrupted, run ${suggest('restore --resume')}.`,
  });
}

export async function markRestore(restore: RestoreRecord, place: Place): Promise<void> {
  const labels = { [RESTORE_LABEL]: JSON.stringify(restore) };
  if (!(await setMarker(restoreMarker(place.name), labels, place)))
    throw new CliError('CLUSTER_TAKEN_OVER', `another restore of ${place.name} has begun`);
  // Someone may have removed the record of an earlier one.
  await removeScratch(place);
}

/** The engine may already be removing a container, whose volumes are in use until that is done. */
export async function removeLabeled(label: string, value: string, { engine, clock }: Place): Promise<void> {
  await poll({ clock }, { everyMs: 100, timeoutMs: 60_000 }, async () => {
    const containers = (await engine.containers()).filter(({ labels }) => labels[label] === value);
    await all(containers, ({ id }) => engine.remove(id));
    return containers.length === 0;
  });
}

export async function removeScratch(place: Place): Promise<void> {
  const { name, engine } = place;
  await removeLabeled(SCRATCH_LABEL, name, place);
  await all(await engine.volumes.list(`${SCRATCH_LABEL}=${name}`), (each) => engine.removeVolume(each.name));
}

export type WriterWorkload = Workload & Omit<Writer, 'dependsOn'>;
