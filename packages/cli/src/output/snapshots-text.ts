import type { Snapshot } from '@rollcall/backup';
import type { Text } from '@rollcall/deploy';
import { joinText } from '@rollcall/deploy';
import type { RestoreTest } from '@rollcall/deploy/internal';
import { timeText } from '@rollcall/schedule';
import { age, table } from './text.ts';

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

/** `rollcall backup --json` and `rollcall backups --json` print a list of these. */
export function snapshotLine({ id, service, time, kind, reason, bytes, isEmpty }: Snapshot) {
  return { id, service, time, kind, reason, bytes, isEmpty };
}

export function snapshotsText(snapshots: readonly Snapshot[], now: number): string {
  const rows = snapshots.map(({ id, service, time, kind, reason, bytes, isEmpty }) => [
    id.slice(0, 8),
    service,
    `${timeText(Date.parse(time))} (${age(now - Date.parse(time))} ago)`,
    kind,
    reason,
    isEmpty ? 'empty' : sizeText(bytes),
  ]);
  // Anyone who can write to the repository can set a snapshot's tags.
  const printable = rows.map((row) => row.map((cell) => cell.replace(/\p{Cc}/gu, '?')));
  return table(['SNAPSHOT', 'SERVICE', 'TIME', 'TYPE', 'REASON', 'SIZE'], printable);
}

export function lastRestoreText(test: RestoreTest | undefined, now: number): string {
  const { passedAt, summary, failure } = test ?? {};
  const passed = passedAt && `passed ${age(now - Date.parse(passedAt))} ago`;
  if (failure) return `failed; ${passed ? `last ${passed}` : 'never passed'}`;
  return passed ? `${passed} (${summary?.replace(/\p{Cc}/gu, ' ')})` : 'none yet';
}

/** Follows the snapshots, with the steps that repair a failure. */
export function restoreTestsText(tests: readonly RestoreTest[], now: number): Text {
  if (tests.length === 0) return '';
  const rows = tests.map((test) => [test.service, lastRestoreText(test, now)]);
  const failures = tests.flatMap(({ service, failure }) =>
    failure ? [`${service}: ${failure.cause}.`, ...failure.advice, ''] : [],
  );
  return joinText(['', table(['SERVICE', 'LAST RESTORE TEST'], rows), ...failures], '\n');
}

export function sizeText(bytes: number): string {
  const rounded = Number(bytes.toPrecision(3));
  const power = UNITS.findLastIndex((_, index) => index === 0 || rounded >= 1000 ** index);
  return `${rounded / 1000 ** power} ${UNITS[power]}`;
}
