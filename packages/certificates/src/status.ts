import { isTopLevelWildcard } from './names.ts';
import type { HostRecord } from './record.ts';
import { nextAttemptTime } from './schedule.ts';
import { type Candidate, isValid } from './selection.ts';
import { DAY } from './time.ts';

export interface HostStatus {
  readonly host: string;
  /** The certificate that most clients get; absent if none is served. */
  readonly certificate?: {
    /** Such as `Let's Encrypt`. */
    readonly issuer: string;
    /** It comes from the local CA, so browsers only trust it after the root is imported. */
    readonly isLocal: boolean;
    /** ISO 8601. */
    readonly expiresAt: string;
  };
  /** The certificate for clients that do not support the first one's key type. */
  readonly alternative?: { readonly keyType: string; readonly issuer: string; readonly expiresAt: string };
  /** The certificate is in its last two weeks, and well past the usual time of its renewal. */
  readonly expiresSoon?: true;
  /** Why there is no valid certificate, or why it is not renewed. */
  readonly problem?: string;
  /** When a failed order is retried, in ISO 8601. */
  readonly nextTryAt?: string;
}

export interface HostFacts {
  readonly host: string;
  readonly served: readonly Candidate[];
  /** Undefined if nothing is ordered for the host, because it has a custom or local certificate. */
  readonly record: HostRecord | undefined;
  /** The certificate belongs to an account that is being replaced. */
  readonly isOutdated: boolean;
  readonly precheckProblem: string | undefined;
  /** Why the TLS server rejected a certificate for this host. */
  readonly rejection: string | undefined;
}

export function describeHost(facts: HostFacts, now: number): HostStatus {
  const { host, served, record, isOutdated, precheckProblem, rejection } = facts;
  const [first, second] = served;
  const failure = record?.attempt?.why;
  const problems = [
    rejection,
    isOutdated && 'the certificate of the old account has not been replaced yet',
    record && precheckProblem,
    failure,
    first?.source === 'custom' && !isValid(first, now) && describeInvalid(first, now),
    isTopLevelWildcard(host) &&
      `clients reject a wildcard directly below a top-level domain; use a route such as *.app${host.slice(1)}`,
  ].filter(Boolean);
  const isWaiting = record && failure !== undefined && !record.attempt?.isRunning;
  return {
    host,
    ...(first && {
      certificate: {
        issuer: first.issuer,
        isLocal: first.source === 'local',
        expiresAt: iso(first.expiresAt),
      },
    }),
    ...(second && {
      alternative: { keyType: second.keyType, issuer: second.issuer, expiresAt: iso(second.expiresAt) },
    }),
    ...(first && expiresSoon(first, now) && { expiresSoon: true }),
    ...(problems.length > 0 && { problem: problems.join('; ') }),
    ...(isWaiting && { nextTryAt: iso(nextAttemptTime(record, now)) }),
  };
}

function expiresSoon({ startsAt, expiresAt }: Candidate, now: number): boolean {
  return expiresAt - now < Math.min(14 * DAY, (expiresAt - startsAt) / 6);
}

function describeInvalid({ startsAt, expiresAt }: Candidate, now: number): string {
  return now >= expiresAt
    ? 'the custom certificate has expired; replace it, or remove it to get an automatic one'
    : `the custom certificate is not valid before ${iso(startsAt)}`;
}

function iso(time: number): string {
  return new Date(time).toISOString();
}
