/**
 * A server records each preview in the labels of an empty volume, which is created first and deleted last. One request
 * lists them all, and `docker system prune` keeps them.
 */
import * as v from 'valibot';
import type { Engine } from '../../engine/engine.ts';
import { CliError } from '../../model/errors.ts';
import { allContainers, type Cluster } from '../../state/cluster.ts';
import { type PreviewId, previewId } from './name.ts';

/** The label of a preview's data volumes and of its services' containers. Its value is the preview's cluster. */
export const PREVIEW_LABEL = 'rollcall.preview';
const RECORD_LABEL = 'rollcall.preview-record';

const recordLabel = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ app: v.string(), name: v.string(), expiresAt: v.nullable(v.number()) }),
);

export interface PreviewRecord extends PreviewId {
  /** In ms since the epoch; null for never. */
  readonly expiresAt: number | null;
  readonly volume: string;
}

type Store = Pick<Engine, 'volumes'>;

/** An interrupted renewal leaves a preview with two records. */
export async function readPreviews({ volumes }: Store): Promise<PreviewRecord[]> {
  return (await volumes.list(RECORD_LABEL)).flatMap(({ name: volume, labels }) => {
    const parsed = v.safeParse(recordLabel, labels?.[RECORD_LABEL]);
    if (!parsed.success) return [];
    const { app, name, expiresAt } = parsed.output;
    return [{ ...previewId(app, name), expiresAt, volume }];
  });
}

/** Labels cannot change, so a renewal replaces the volume. Call it under the preview's lock. */
export async function recordPreview(
  preview: PreviewId,
  expiresAt: number | null,
  engine: Store,
): Promise<void> {
  const { app, name, cluster } = preview;
  const volume = `rollcall.preview.${cluster}.${expiresAt ?? 'kept'}`;
  const labels = { [RECORD_LABEL]: JSON.stringify({ app, name, expiresAt }) };
  await engine.volumes.ensure({ name: volume, labels });
  await deleteRecords(cluster, engine, volume);
}

/** Deletes the volumes of a preview that has no containers, including those of its earlier deploys, and then its record. */
export async function forgetPreview(cluster: string, engine: Store): Promise<void> {
  for (const { name } of await engine.volumes.list(`${PREVIEW_LABEL}=${cluster}`))
    await engine.volumes.discard(name);
  await deleteRecords(cluster, engine);
}

async function deleteRecords(cluster: string, engine: Store, kept?: string): Promise<void> {
  for (const each of await readPreviews(engine)) {
    if (each.cluster === cluster && each.volume !== kept) await engine.volumes.discard(each.volume);
  }
}

/** @param now in ms since the epoch */
export function expiredPreviews(records: readonly PreviewRecord[], app: string, now: number): PreviewId[] {
  const valid = records.filter(({ expiresAt }) => expiresAt === null || expiresAt > now);
  const expired = records.filter(
    (each) => each.app === app && !valid.some(({ cluster }) => cluster === each.cluster),
  );
  return [...new Map(expired.map((each) => [each.cluster, each])).values()];
}

/**
 * A name proves nothing. A cluster is a preview only if all its services were deployed as one, or if it has a record and
 * no services.
 */
export function clusterKind(
  cluster: Pick<Cluster, 'name' | 'containers' | 'all'>,
  records: readonly PreviewRecord[],
): 'preview' | 'app' | 'absent' {
  const containers = allContainers(cluster);
  const services = containers.filter(({ role }) => role !== 'balancer');
  if (services.some(({ spec }) => spec?.labels?.[PREVIEW_LABEL] !== cluster.name)) return 'app';
  if (services.length > 0 || records.some((each) => each.cluster === cluster.name)) return 'preview';
  return containers.length > 0 ? 'app' : 'absent';
}

/** @throws CliError `PREVIEW_CONFLICT` if the cluster exists, and is of the other kind */
export function requireKind(
  wanted: 'preview' | 'app',
  cluster: Cluster,
  records: readonly PreviewRecord[],
): void {
  const kind = clusterKind(cluster, records);
  if (kind === wanted || kind === 'absent') return;
  const [problem, advice] =
    kind === 'app'
      ? [
          'was not deployed as a preview',
          `Choose another name, or use --cluster ${cluster.name} instead of --preview.`,
        ]
      : ['is a preview, which expires with its data', 'Choose another name, or deploy it with --preview.'];
  throw new CliError('PREVIEW_CONFLICT', `the cluster "${cluster.name}" ${problem}`, {
    advice: `Nothing was changed. ${advice}`,
  });
}
