/** Decides what an observation means. Nothing in this directory does I/O or reads a clock. */

import type { Observation } from '../observe/observation.ts';
import { containersOf, type NodeService } from '../protocol.ts';
import { type State, withBackups } from '../state.ts';
import { hasAllBalancers, judgeBalancers } from './balancers.ts';
import { judgeCertificates } from './certificates.ts';
import { type Crashes, judgeCrashes, nextCrashes } from './crashes.ts';
import { judgeDisks } from './disks.ts';
import { judgeErrors } from './errors.ts';
import { excused, type Findings, isFault } from './finding.ts';
import { advance, type Notice, type Streaks } from './incidents.ts';
import { classifyContainers, containerInstances, nodeInstances } from './instances.ts';
import { asOverload, judgeResources } from './resources.ts';
import { judgeRuns, judgeSilence, scheduleOf } from './runs.ts';
import { judgeService, wantedCount } from './services.ts';

/** What a monitor remembers only while it runs. */
export interface Memory {
  readonly streaks: Streaks;
  readonly crashes: Crashes;
  readonly host?: Observation['host'];
  /** By service: for how long nothing else has explained its errors. */
  readonly calmMs: ReadonlyMap<string, number>;
}

export const NO_MEMORY: Memory = {
  streaks: { progress: new Map(), ended: [] },
  crashes: new Map(),
  calmMs: new Map(),
};

export interface Check {
  readonly seen: Observation;
  /** A command is changing the app, or the host has just started. */
  readonly isQuiet: boolean;
  /** The IDs of the containers that the command leaves alone. */
  readonly unaffected: readonly string[];
  readonly intervalMs: number;
}

export function judge(
  before: State,
  memory: Memory,
  check: Check,
): { state: State; memory: Memory; notices: Notice[] } {
  const { seen, isQuiet, unaffected } = check;
  const state = { ...before, ...classifyContainers(before, seen), backups: lastBackups(before, seen) };
  const { expected } = state;
  const watched = containersOf(expected).filter(({ id }) => unaffected.includes(id));
  const isQuietFor = (name: string) => isQuiet && !watched.some((each) => each.name === name);
  const crashes = nextCrashes(memory.crashes, expected, seen, isQuietFor);
  const resources = judgeResources(memory.host, seen.host);
  const isStarved = resources.some(([, finding]) => isFault(finding));
  const availability = judgeServices(state, check, crashes, isStarved);
  const entry = judgeBalancers(state, seen, crashes);
  const calmMs = nextCalm(memory.calmMs, state, availability, check);
  const findings: Findings = [
    ...judgeDisks(state, seen),
    ...resources,
    ...availability,
    ...entry.map(([key, finding]) => [key, excused(finding, isQuiet)] as const),
    ...[...calmMs].map(([service, ms]) => [`errors:${service}`, judgeErrors(service, ms, seen)] as const),
    ...ofKind(state, 'job', 'backup').flatMap((job) => judgeJob(job, state, seen)),
    ...judgeCertificates(expected, seen),
  ];
  const { incidents, streaks, notices } = advance(state.incidents, memory.streaks, findings, seen.now);
  return { state: { ...state, incidents }, memory: { streaks, crashes, calmMs, host: seen.host }, notices };
}

/** @param isStarved the host is short of memory or CPU time */
function judgeServices(
  state: State,
  { seen, isQuiet, unaffected }: Check,
  crashes: Crashes,
  isStarved: boolean,
): Findings {
  const { expected } = state;
  const routed = seen.nodes.flatMap((node) => node.state?.services ?? []);
  const hasLostHost = expected.host !== undefined && !hasAllBalancers(expected, seen);
  return expected.services.filter(wantedCount).flatMap((wanted): Findings => {
    const { service } = wanted;
    const instances =
      wanted.kind === 'container'
        ? containerInstances(wanted, state, seen)
        : nodeInstances(wanted, expected, seen);
    const [wholeKey, partKey] = [`service:${service}`, `replicas:${service}`];
    const { whole, part } = judgeService(
      wanted,
      instances.map((each) => ({ ...each, crashes: judgeCrashes(service, each.name, crashes) })),
      { whole: openKind(state, wholeKey), part: openKind(state, partKey) },
    );
    const inMaintenance = routed.some((each) => each.service === service && each.inMaintenance);
    const isUnaffected =
      wanted.kind === 'container' && wanted.containers.every(({ id }) => unaffected.includes(id));
    const isExcused = isQuiet && !isUnaffected;
    const isOnlySlow =
      isStarved && wanted.kind === 'container' && instances.every((each) => each.state === 'failing');
    return [
      [
        wholeKey,
        inMaintenance ? 'unknown' : excused(isOnlySlow ? asOverload(service, whole) : whole, isExcused),
      ],
      [partKey, inMaintenance ? 'unknown' : excused(part, isExcused || hasLostHost)],
    ];
  });
}

function nextCalm(
  before: Memory['calmMs'],
  state: State,
  availability: Findings,
  { isQuiet, intervalMs }: Check,
): Memory['calmMs'] {
  const findings = new Map(availability);
  const isDown = (key: string) => isFault(findings.get(key)) || openKind(state, key) !== undefined;
  return new Map(
    ofKind(state, 'service').map(({ service, dependsOn = [] }) => {
      const isCalm =
        !isQuiet &&
        findings.get(`service:${service}`) === 'good' &&
        ![service, ...dependsOn].some((each) => isDown(`service:${each}`));
      // The outage may have lasted until just before the first good check.
      return [service, isCalm ? (before.get(service) ?? -intervalMs) + intervalMs : -intervalMs];
    }),
  );
}

function openKind({ incidents }: State, key: string): string | undefined {
  return incidents.find((each) => each.key === key)?.kind;
}

function lastBackups(state: State, seen: Observation): State['backups'] {
  const times = ofKind(state, 'backup').map(
    (job) => [job.service, scheduleOf(job, seen)?.succeededAt] as const,
  );
  return withBackups(state.backups, times);
}

function judgeJob(job: NodeService, { backups, incidents }: State, seen: Observation): Findings {
  const key = `runs:${job.service}`;
  const succeededAt = backups.find(({ service }) => service === job.service)?.succeededAt;
  return [
    [key, judgeRuns(job, succeededAt, incidents.find((each) => each.key === key)?.since, seen)],
    [`silence:${job.service}`, judgeSilence(job, succeededAt, seen)],
  ];
}

function ofKind({ expected }: State, ...kinds: NodeService['kind'][]): NodeService[] {
  return expected.services.flatMap((each) =>
    each.kind !== 'container' && kinds.includes(each.kind) ? [each] : [],
  );
}
