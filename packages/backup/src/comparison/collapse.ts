/** A custom dump cannot be surveyed beforehand, so it is compared with the latest snapshot once it is complete. */

import { Readable } from 'node:stream';
import { BackupError } from '../errors.ts';
import { snapshotName } from '../lineage.ts';
import type { Chunks } from '../program.ts';
import type { Snapshot } from '../results.ts';
import type { Measure } from '../sources/database.ts';
import { judgeBackup } from './verdict.ts';

/** A dump up to this size is kept in memory for a closer look. For a larger one, only the sizes are compared. */
const KEPT_BYTES = 16 * 2 ** 20;

interface Measuring {
  measure(dump: Chunks): Promise<Measure>;
  /** Downloads the snapshot. */
  measureLatest(): Promise<Measure>;
}

/** Passes a dump on. @throws BackupError `BECAME_EMPTY` at its end, so that it does not become a snapshot */
export async function* unlessCollapsed(
  dump: Chunks,
  snapshot: Pick<Snapshot, 'id' | 'time' | 'bytes'>,
  { measure, measureLatest }: Measuring,
): Chunks {
  let kept: (Buffer | string)[] | undefined = [];
  let bytes = 0;
  for await (const chunk of dump) {
    bytes += chunk.length;
    if (bytes > KEPT_BYTES) kept = undefined;
    kept?.push(chunk);
    yield chunk;
  }
  // A dump without any output has its own error.
  if (bytes === 0 || bytes >= snapshot.bytes) return;
  let verdict = judgeBackup({ byte: snapshot.bytes }, { byte: bytes });
  if (kept) {
    const now = await measure(Readable.from(kept));
    // Most dumps shrink a little at times, which must not cost a download. A failed one leaves the sizes to decide.
    const isSuspect = bytes < snapshot.bytes / 2 || now.key === 0;
    const latest = isSuspect && (await measureLatest().catch(() => undefined));
    if (latest) verdict = judgeBackup(latest, now);
  }
  if (verdict.isLost) throw new BackupError('BECAME_EMPTY', `${snapshotName(snapshot)}; ${verdict.text}`);
}
