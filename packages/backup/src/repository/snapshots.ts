/** How Rollcall's snapshots are described in a repository: the host is the app, and the rest is in tags. */
import * as v from 'valibot';
import { BackupError, hasCode } from '../errors.ts';
import type { Result, Snapshot } from '../results.ts';
import { NoResponse, type Restic } from './restic.ts';

/** How much a source holds, in rising order. `some` is anything short of the app's own rows in its main database. */
export const CONTENTS = ['none', 'some', 'data'] as const;
export const INCOMPLETE_TAG = 'complete=no';
const OPENING = { attempts: 4, timeoutMs: 20_000 };

export type Content = (typeof CONTENTS)[number];
export type StoredSnapshot = Snapshot & {
  readonly content: Content;
  /** The ID of the snapshot with a database's other volumes. */
  readonly files?: string;
};
type Description = Pick<
  StoredSnapshot,
  'service' | 'kind' | 'reason' | 'lineage' | 'origin' | 'content' | 'files'
>;

export function tagsOf({ service, ...others }: Description): string[] {
  return [service, ...Object.entries(others).map((entry) => entry.join('=')), `service=${service}`];
}

/** The only tag of a snapshot with a database's other volumes. It is not listed, and lasts as long as its dump. */
export const filesTag = ({ service, lineage }: Pick<Snapshot, 'service' | 'lineage'>) =>
  `files-of=${service}/${lineage}`;

/** The tag of an empty snapshot that marks another as incomplete. */
export const markerTag = (id: string) => `incomplete=${id}`;

const description = v.object({
  service: v.string(),
  kind: v.string(),
  reason: v.string(),
  lineage: v.string(),
  origin: v.string(),
  content: v.fallback(v.picklist(CONTENTS), 'data'),
  files: v.exactOptional(v.string()),
});

const listing = v.array(
  v.object({
    id: v.string(),
    original: v.optional(v.string()),
    time: v.string(),
    tags: v.optional(v.array(v.string()), []),
    summary: v.optional(v.object({ total_bytes_processed: v.number() })),
  }),
);

/** Returns the complete snapshots that Rollcall has saved, newest first. */
export function parseSnapshots(json: string): StoredSnapshot[] {
  const all = v.parse(listing, JSON.parse(json));
  // Changing the tags makes a copy, and an append-only repository also keeps the original.
  const incomplete = all.flatMap(({ id, original, tags }) =>
    tags.includes(INCOMPLETE_TAG) ? [id, original] : [],
  );
  const allTags = new Set(all.flatMap(({ tags }) => tags));
  return all
    .flatMap(({ id, time, tags, summary }) => {
      const pairs = tags.map((tag) => tag.split('=')).filter(({ length }) => length === 2);
      const { success, output } = v.safeParse(description, Object.fromEntries(pairs));
      if (!success || incomplete.includes(id) || allTags.has(markerTag(id))) return [];
      // `restic repair snapshots` cuts the lost parts out of a file.
      if (tags.includes('repaired')) return [];
      // `restic copy` gives a snapshot another ID.
      const { files: wanted, ...described } = output;
      const files =
        wanted &&
        all.find((each) => [each.id, each.original].includes(wanted) && !each.tags.includes('repaired'))?.id;
      const bytes = summary?.total_bytes_processed ?? 0;
      return {
        ...described,
        ...(files && { files }),
        id,
        time: new Date(time).toISOString(),
        bytes,
        isEmpty: output.content === 'none',
      };
    })
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
}

/** Every command starts with this, so it also detects a repository that is down. */
export async function listSnapshots(
  restic: Restic,
  app: string,
  { lock = false, timeoutMs = 40_000 } = {},
): Promise<StoredSnapshot[]> {
  const args = ['snapshots', `--host=${app}`, `--no-lock=${!lock}`];
  const { stdout } = await restic.run(args, OPENING).catch(async (error) => {
    if (!(error instanceof NoResponse)) throw error;
    // A repository that responds may take longer for thousands of snapshots.
    await restic.run(['cat', 'config', '--no-lock'], { ...OPENING, timeoutMs });
    return restic.run(args);
  });
  return parseSnapshots(stdout);
}

export function findSnapshot<Each extends Snapshot>(
  snapshots: readonly Each[],
  service: string,
  id: string,
): Each {
  const found = snapshots.find((each) => each.service === service && each.id === id);
  if (!found) throw new BackupError('NO_SNAPSHOT', `${service} has no snapshot ${id}`);
  return found;
}

export async function list(restic: Restic, app: string): Promise<Result<'list'>> {
  try {
    return { exists: true, snapshots: await listSnapshots(restic, app) };
  } catch (error) {
    if (hasCode(error, 'NO_REPOSITORY')) return { exists: false, snapshots: [] };
    throw error;
  }
}

/** Creates the repository if its server reports that there is none. Otherwise, taking a lock proves write access. */
export async function verify(restic: Restic, app: string): Promise<Result<'verify'>> {
  try {
    return { isCreated: false, snapshots: await listSnapshots(restic, app, { lock: true }) };
  } catch (error) {
    if (hasCode(error, 'LOCKED')) return { isCreated: false, snapshots: await listSnapshots(restic, app) };
    if (!hasCode(error, 'NO_REPOSITORY')) throw error;
  }
  const failure = await restic.run(['init'], { attempts: OPENING.attempts }).then(
    () => undefined,
    (error: unknown) => error,
  );
  // Another app may have been faster, so what counts is whether it opens now.
  const { exists, snapshots } = await list(restic, app);
  if (!exists) throw failure ?? new BackupError('NO_REPOSITORY');
  return { isCreated: !failure, snapshots };
}
