import type { Result, Snapshot } from '@rollcall/backup';
import { type Risk, riskyChanges } from '../../model/risk.ts';
import { abbreviate } from '../../support/message.ts';

/** Less than this is routine, such as expired sessions. */
const MARKED = { lostShare: 0.1, lockSeconds: 1 };

export interface Migration {
  readonly service: string;
  readonly exitCode: number;
  readonly seconds: number;
  /** Its last lines, if it has failed. */
  readonly log: readonly string[];
}

/** How a release behaves on the migrated data. */
export interface Verdict {
  readonly comparedPages: number;
  readonly pages: readonly { readonly service: string; readonly url: string }[];
  readonly failures: readonly string[];
  /** The last lines of the services that have failed. */
  readonly log: readonly string[];
}

/** Also the output of `--json`. */
export interface RehearsalReport {
  readonly hasPassed: boolean;
  /** Nothing has failed, but the rehearsal has not passed either, because the snapshots are empty. */
  readonly isInconclusive: boolean;
  /** `isFresh`: the rehearsal has taken it. */
  readonly snapshots: readonly (Pick<Snapshot, 'service' | 'id' | 'time' | 'isEmpty'> & {
    readonly isFresh: boolean;
  })[];
  readonly migrations: readonly Migration[];
  readonly runningRelease: Verdict;
  /** Absent after a failed migration. */
  readonly newRelease?: Verdict;
  readonly databases: readonly (Result<'observe'> & { readonly service: string })[];
  /** What limits the result. */
  readonly notes: readonly string[];
}

/** What a migration may well intend, but someone should have seen. */
export function rehearsalRisks({
  isInconclusive,
  databases,
  runningRelease,
  newRelease,
}: RehearsalReport): Risk[] {
  const isUnknown = !runningRelease.comparedPages || !newRelease?.comparedPages;
  return riskyChanges([
    ...(isInconclusive ? ['The rehearsal has no result, because the snapshots are empty'] : []),
    ...(isUnknown ? ['No page shows that both releases work on the migrated data'] : []),
    ...databases.flatMap(({ service, droppedTables, droppedColumns, lostRows, lock }) => {
      const dropped = abbreviate([...droppedTables, ...droppedColumns]);
      const shrunk = abbreviate(
        lostRows
          .filter(({ before, after }) => before - after >= MARKED.lostShare * before)
          .map(({ table }) => table),
      );
      const findings = [
        dropped && `drops or renames ${dropped}`,
        shrunk && `deletes many rows of ${shrunk}`,
        lock && lock.seconds >= MARKED.lockSeconds && `locks ${lock.table} for ${lock.seconds} s`,
      ];
      return findings.flatMap((text) =>
        text ? `In ${service}, the migration ${text.replace(/\p{Cc}/gu, ' ')}` : [],
      );
    }),
  ]);
}
