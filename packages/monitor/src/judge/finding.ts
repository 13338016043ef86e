/** Durations are numbers of checks, so a clock that jumps does not affect them. These assume one check every 10 s. */
export const MINUTE = 6;
export const HOUR = 60 * MINUTE;
/** Longer than a restart takes. */
export const OUTAGE_DELAY = 4;
/** For a fault that a running command or another problem explains. */
const EXCUSED_DELAY = 30 * MINUTE;

export interface Fault {
  readonly kind: string;
  readonly subject?: string | undefined;
  readonly text: string;
  /** The text for its end. */
  readonly resolution: string;
  /** It is a problem after this many checks in a row. */
  readonly delay: number;
  /** It is over after this many good checks in a row. Default: a minute. */
  readonly recovery?: number;
}

/** `unknown` neither starts nor ends a problem. */
export type Finding = Fault | 'good' | 'unknown';

/**
 * The results of one check, each with a key of the form `GROUP` or `GROUP:NAME`. A group's finding applies to the names
 * that have none. A key without either is no longer monitored.
 */
export type Findings = readonly (readonly [key: string, finding: Finding])[];

export function isFault(finding: Finding | undefined): finding is Fault {
  return typeof finding === 'object';
}

export function worstOf(findings: readonly Finding[]): Finding {
  return findings.find(isFault) ?? (findings.includes('unknown') ? 'unknown' : 'good');
}

export function excused(finding: Finding, isExcused: boolean): Finding {
  return isExcused && isFault(finding)
    ? { ...finding, delay: Math.max(finding.delay, EXCUSED_DELAY) }
    : finding;
}
