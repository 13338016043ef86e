import { timeText } from '@rollcall/schedule';
import type { HostStatus, Observation } from '../observe/observation.ts';
import type { Expected } from '../protocol.ts';
import { balancersOf } from './balancers.ts';
import { type Fault, type Findings, HOUR, MINUTE } from './finding.ts';

/** An order may be in progress. */
const URGENT_DELAY = 10 * MINUTE;
/** Most failures of a CA are over long before the certificate expires. */
const RENEWAL_DELAY = 6 * HOUR;

/** A host has a problem if it has one at any balancer. */
export function judgeCertificates(expected: Expected, seen: Observation): Findings {
  const states = balancersOf(seen).flatMap(({ state }) => state ?? []);
  const hosts = states.flatMap(({ https }) => https?.hosts ?? []);
  const faults = hosts
    .flatMap((host) => faultOf(host, seen.now) ?? [])
    .sort((one, other) => other.delay - one.delay);
  const others: Findings =
    states.length < expected.balancers.length
      ? [['certificate', 'unknown']]
      : hosts.map(({ host }) => [`certificate:${host}`, 'good']);
  // Of the findings for one key, the last counts.
  return [...others, ...faults.map((fault) => [`certificate:${fault.subject}`, fault] as const)];
}

/** The text omits the reason, which may quote a CA's response or a URL. */
function faultOf({ host, certificate, expiresSoon, problem }: HostStatus, now: number): Fault | undefined {
  const common = { kind: 'certificate', subject: host, resolution: `${host} has a current certificate.` };
  if (!certificate) return { ...common, text: `${host} has no certificate.`, delay: URGENT_DELAY };
  const { expiresAt } = certificate;
  if (expiresAt <= now)
    return {
      ...common,
      text: `The certificate of ${host} expired at ${timeText(expiresAt)}.`,
      delay: MINUTE,
    };
  if (!expiresSoon && problem === undefined) return undefined;
  const text = `The certificate of ${host} is not renewing, and expires at ${timeText(expiresAt)}.`;
  return { ...common, text, delay: expiresSoon ? URGENT_DELAY : RENEWAL_DELAY };
}
