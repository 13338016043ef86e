/** Decides whether this server's data may become a service's latest snapshot. */
import { randomBytes } from 'node:crypto';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import { STATE_DIRECTORY } from './config.ts';
import { BackupError } from './errors.ts';
import { CONTENTS, type Content, type StoredSnapshot } from './repository/snapshots.ts';
import type { Snapshot } from './results.ts';

const FILE = `${STATE_DIRECTORY}/lineage.json`;

const identitySchema = v.object({
  origin: v.string(),
  lineage: v.string(),
  /** The ID of the one snapshot from another origin that this server may follow. */
  follows: v.optional(v.string()),
  /** The ID of the snapshot whose data was restored at that time. */
  restored: v.optional(v.string()),
});

type Identity = v.InferOutput<typeof identitySchema>;

/** A missing or damaged file gives a new identity, which may follow no snapshot. */
export async function ownIdentity(): Promise<Identity> {
  const stored = v.safeParse(v.pipe(v.string(), v.parseJson(), identitySchema), await readIfPresent(FILE));
  return stored.success ? stored.output : await store({ origin: randomId(), lineage: randomId() });
}

/** Lets this server follow `latest`, with the data of `restored`, or else as a new lineage. */
export async function adopt(latest?: Snapshot, restored?: Snapshot): Promise<void> {
  const lineage = restored?.lineage ?? randomId();
  await store({ ...(await ownIdentity()), lineage, follows: latest?.id, restored: restored?.id });
}

/** The snapshot that the data was last equal to. @param earlier the newest first */
export function lastEqual(
  { follows, restored }: Identity,
  earlier: readonly StoredSnapshot[],
): StoredSnapshot | undefined {
  const [latest] = earlier;
  return restored && latest?.id === follows ? earlier.find(({ id }) => id === restored) : latest;
}

export function checkOrigin({ origin, follows }: Identity, latest: StoredSnapshot): void {
  if (latest.origin !== origin && latest.id !== follows)
    throw new BackupError('FOREIGN_HISTORY', snapshotName(latest));
}

export function checkContent({ lineage }: Identity, latest: StoredSnapshot, content: Content): void {
  if (latest.lineage === lineage && CONTENTS.indexOf(content) < CONTENTS.indexOf(latest.content))
    throw new BackupError('BECAME_EMPTY', snapshotName(latest));
}

async function store(identity: Identity): Promise<Identity> {
  await writeIfChanged(FILE, `${JSON.stringify(identity)}\n`);
  return identity;
}

const randomId = () => randomBytes(6).toString('hex');
export const snapshotName = ({ id, time }: Pick<Snapshot, 'id' | 'time'>) => `${id.slice(0, 8)} of ${time}`;
