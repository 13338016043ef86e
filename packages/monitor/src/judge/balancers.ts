/** Whether clients reach the app: its balancers, their hosts, the holders and the gateway. */
import type { Observation, SeenNode } from '../observe/observation.ts';
import type { Expected } from '../protocol.ts';
import type { State } from '../state.ts';
import { type Crashes, judgeCrashes } from './crashes.ts';
import {
  excused,
  type Fault,
  type Finding,
  type Findings,
  isFault,
  OUTAGE_DELAY,
  worstOf,
} from './finding.ts';

export function balancersOf({ nodes }: Observation): SeenNode[] {
  return nodes.filter(({ tags }) => tags.role === 'balancer');
}

/** Whether no balancer is gone. One that is gone may have been the only witness of a problem. */
export function hasAllBalancers(expected: Expected, seen: Observation): boolean {
  return withoutSpare(balancersOf(seen), expected).length >= expected.balancers.length;
}

function withoutSpare(balancers: readonly SeenNode[], { spareBalancers = [] }: Expected): SeenNode[] {
  return balancers.filter(({ name }) => !spareBalancers.includes(name));
}

export function judgeBalancers(
  { expected, incidents }: State,
  seen: Observation,
  crashes: Crashes,
): Findings {
  if (expected.balancers.length === 0) return [];
  const live = balancersOf(seen);
  // A custom template may have no dashboard, and a balancer with a full disk is unhealthy but still serves.
  const working = live.filter(
    ({ state, report }) =>
      report?.isDrained || (state ? state.acceptsHeldPorts !== false : report?.isHealthy !== false),
  );
  const loop = worstOf(live.map(({ name }) => judgeCrashes('A balancer', name, crashes)));
  const stability = isFault(loop) ? { ...loop, subject: undefined } : loop;
  const lost = shortage(expected, withoutSpare(working, expected));
  const closed = live.flatMap(({ report }) => report?.closed ?? []);
  // On a host that returns, the balancer may start before the holders and the gateway.
  const isReturning = incidents.some(({ kind }) => kind === 'host') && hasAllBalancers(expected, seen);
  return [
    ['balancers:all', working.length === 0 ? ALL_DOWN : 'good'],
    ['balancers:some', working.length === 0 ? 'unknown' : (lost ?? stability)],
    [
      'closed',
      hasAllBalancers(expected, seen) && live.every(({ report }) => report?.closed) ? 'good' : 'unknown',
    ],
    ...closed.map(
      ({ kind, name }) =>
        [
          `closed:${kind} ${name}`,
          excused({ ...closure(kind, name), delay: OUTAGE_DELAY }, isReturning),
        ] as const,
    ),
  ];
}

const ALL_DOWN: Fault = {
  kind: 'balancer',
  text: 'No balancer is up, so the app gets no requests.',
  resolution: 'A balancer is up again.',
  delay: OUTAGE_DELAY,
};

function shortage({ balancers }: Expected, working: readonly SeenNode[]): Finding | undefined {
  const lost = balancers.length - working.length;
  if (lost <= 0) return undefined;
  const kind = balancers.some(({ host }) => host) ? 'host' : 'balancer';
  const missing = balancers.filter(({ node }) => !working.some(({ name }) => name === node));
  // A scheduler gives a restarted balancer a new name.
  const subject =
    missing.length === lost ? missing.map(({ node, host }) => host ?? node).join(', ') : undefined;
  return {
    kind,
    subject,
    text: `${lost} of ${balancers.length} ${kind}s ${lost === 1 ? 'is' : 'are'} down${subject ? `: ${subject}` : ''}.`,
    resolution: `All ${kind}s are up.`,
    delay: OUTAGE_DELAY,
  };
}

function closure(kind: string, name: string): Omit<Fault, 'delay'> {
  if (kind === 'gateway') {
    const text = 'Clients cannot reach the app: the gateway, its link or one of its port holders is down.';
    return { kind, text, resolution: 'The gateway is up again.' };
  }
  const [what, holder] =
    kind === 'name' ? [`The name ${name}`, 'name holder'] : [`Port ${name}`, 'port holder'];
  return {
    kind: 'port',
    subject: name,
    text: `${what} is unreachable: its ${holder} is down.`,
    resolution: `${what} is reachable again.`,
  };
}
