/** Decides from two measures of a service's data whether most of it is gone. Equal data rarely gives equal dumps. */

import { counted, type Measure } from '../sources/database.ts';

type Unit = keyof Measure;

/** The most telling unit comes first. */
const UNITS: readonly Unit[] = ['row', 'key', 'table', 'byte'];

/** A restored server may purge old records at once, and compresses them in another order. */
const RESTORED_SHARE = 1 / 2;
/** An ordinary cleanup leaves more than this share of the previous dump. */
const COLLAPSED_SHARE = 1 / 10;
/** Two dumps of the same data differ by this much: timestamps, versions and statistics. */
const NOISE = { bytes: 128, leastShare: 0.01, mostShare: 0.25 };

export interface RestoreMeasures {
  readonly snapshot: Measure;
  /** The server before the load, with what its init scripts have created. */
  readonly initial: Measure;
  /** The server after the load and a restart. */
  readonly restored: Measure;
  /** Another program may have written it, so its size says nothing about that of a dump. */
  readonly isUpload: boolean;
}

export interface Verdict {
  readonly isLost: boolean;
  /** The numbers behind it, as a clause. */
  readonly text: string;
}

export function judgeRestore({ snapshot, initial, restored, isUpload }: RestoreMeasures): Verdict {
  const { unit, before: wanted, after: found } = inCommonUnit(snapshot, restored);
  if (isUpload && unit === 'byte') return judgeUpload(initial, restored);
  const empty = initial[unit] ?? 0;
  // In a small database, most of a dump is what an empty server has too.
  const lacksAdditions =
    wanted - empty > noise(unit, wanted) && found - empty < (wanted - empty) * RESTORED_SHARE;
  const isLost = lacksAdditions || found < wanted * RESTORED_SHARE;
  const text =
    unit === 'byte'
      ? `a new dump has ${amount(found, unit)}, and the snapshot ${wanted}`
      : `the server has ${Math.min(found, wanted)} of ${amount(wanted, unit)}`;
  return { isLost, text: isLost && empty > 0 ? `${text} (${empty} before the load)` : text };
}

function judgeUpload(initial: Measure, restored: Measure): Verdict {
  const { unit, before, after } = inCommonUnit(initial, restored);
  const isLost = Math.abs(after - before) <= noise(unit, after);
  return { isLost, text: `a new dump has ${amount(after, unit)} (${before} before the load)` };
}

/** Compares a new dump with the latest snapshot. */
export function judgeBackup(latest: Measure, dump: Measure): Verdict {
  const { unit, before, after } = inCommonUnit(latest, dump);
  return {
    isLost: after < before * COLLAPSED_SHARE,
    text: `it has ${amount(before, unit)}, and the new dump only ${after}`,
  };
}

/** Without a common unit, a measure that is missing counts as zero. */
function inCommonUnit(first: Measure, second: Measure) {
  const unit = UNITS.find((each) => each in first && each in second) ?? 'byte';
  return { unit, before: first[unit] ?? 0, after: second[unit] ?? 0 };
}

function noise(unit: Unit, size: number): number {
  if (unit !== 'byte') return 0;
  return Math.max(size * NOISE.leastShare, Math.min(NOISE.bytes, size * NOISE.mostShare));
}

const amount = (count: number, unit: Unit) => counted(count, unit === 'table' ? 'filled table' : unit);
