/** The status of a service, as s6 knows it. */
export interface ServiceStatus {
  readonly name: string;
  readonly up: boolean;
  /** The service is up and, if it defines `readiness`, has become ready. */
  readonly ready: boolean;
  /** It died too often and is backing off: see `Backoff`. */
  readonly held: boolean;
  /** When it last came up or went down, ms since the epoch. */
  readonly since: number;
  readonly pid?: number;
  /** How the service last exited. Present only while it is down. */
  readonly ended?: { readonly exitCode: number } | { readonly signal: string };
}

/** The fields that `parseStatus` reads, for `s6-svstat -o`. */
export const STATUS_FIELDS = 'up,ready,wantedup,normallyup,pid,exitcode,signal,updownsince';

/** State that comes from the service directory because s6-svstat does not report it. */
export interface DirectoryFacts {
  /** The service defines `readiness`. */
  readonly notifies: boolean;
  /** The service's last exit triggered a backoff. */
  readonly backsOff: boolean;
}

/** Parses a line of s6-svstat output. */
export function parseStatus(name: string, line: string, facts: DirectoryFacts): ServiceStatus {
  const [up, ready, wantedUp, normallyUp, pid, exitCode, signal, since] = line.trim().split(' ');
  return {
    name,
    up: up === 'true',
    ready: up === 'true' && (ready === 'true' || !facts.notifies),
    held: up === 'false' && wantedUp === 'false' && normallyUp === 'true' && facts.backsOff,
    since: msOfTai64n(since ?? ''),
    ...(up === 'true' && { pid: Number(pid) }),
    ...(exitCode !== '-1' && { ended: { exitCode: Number(exitCode) } }),
    ...(signal !== 'NA' && { ended: { signal: signal ?? '' } }),
  };
}

/** A label of https://cr.yp.to/libtai/tai64.html: 2^62 plus TAI seconds since 1970 in hexadecimal, then nanoseconds. */
function msOfTai64n(label: string): number {
  const seconds = BigInt(`0x${label.slice(1, 17)}`) - 2n ** 62n - TAI_AHEAD_S;
  return Number(seconds * 1000n) + Math.floor(Number(`0x${label.slice(17, 25)}`) / 1e6);
}

/** The offset of TAI from UTC since the last leap second (2017). */
const TAI_AHEAD_S = 37n;
