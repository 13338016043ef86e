import { type Spread, spread } from '../statistics.ts';
import type { NodeSeen } from './timings.ts';
import type { Window } from './window.ts';

/** A line of a handler's log. */
export type LogLine = Readonly<Record<string, unknown>>;

/** The logs and timestamps of a completed join. */
export interface JoinLogs {
  readonly join: Window;
  /** When the engine had started the container, in ms since the epoch. */
  readonly startedAt: number;
  /** The log of the node's handler. */
  readonly log: readonly LogLine[];
  /** The log of each balancer's handler. */
  readonly balancerLogs: readonly (readonly LogLine[])[];
}

/** One step between `docker run` and the first response. */
export interface Stage {
  readonly what: string;
  readonly took: Spread;
  /** The stage's share of its phase (before or after the app is ready), from 0 to 1. */
  readonly share: number;
}

export interface Stages {
  readonly untilReady: readonly Stage[];
  readonly sinceReady: readonly Stage[];
  /** The time from the app's first passed check until a client sent the first request that the node served. */
  readonly readyToFirstRequest: Spread;
  /** The time from the app's first passed check until every balancer had the node in rotation. */
  readonly readyToAppliedByAll: Spread;
}

const UNTIL_READY = ['the container is started', 'its handler runs', 'the app passes a health check'];
const SINCE_READY = [
  'its handler connects to the Serf agent',
  'it has joined the cluster',
  'a balancer sees that it is ready',
  "the balancer has read HAProxy's state",
  'HAProxy has the server',
  'a client sends its first request',
  'the first response is complete',
];

/** Breaks down the join time by stage. Joins with incomplete logs are omitted. */
export function stagesOf(joins: readonly JoinLogs[], seen: ReadonlyMap<string, NodeSeen>): Stages {
  const times = joins.flatMap((logs) => timesOf(logs, seen.get(logs.join.node)) ?? []);
  return {
    untilReady: stages(
      UNTIL_READY,
      times.map(({ untilReady }) => untilReady),
    ),
    sinceReady: stages(
      SINCE_READY,
      times.map(({ sinceReady }) => sinceReady),
    ),
    readyToFirstRequest: spread(times.map(({ ready, asked }) => asked - ready)),
    readyToAppliedByAll: spread(times.map(({ ready, appliedByAll }) => appliedByAll - ready)),
  };
}

/** @param times for each join, its start time followed by the end time of each stage */
function stages(names: readonly string[], times: readonly (readonly number[])[]): Stage[] {
  const durations = names.map((_, stage) => times.map((ends) => (ends[stage + 1] ?? 0) - (ends[stage] ?? 0)));
  const all = sum(durations.flat());
  return names.map((name, stage) => {
    const took = durations[stage] ?? [];
    return { what: `until ${name}`, took: spread(took), share: all && sum(took) / all };
  });
}

/** Returns when a node completed each stage, in ms since the epoch. */
function timesOf({ join, startedAt, log, balancerLogs }: JoinLogs, seen: NodeSeen | undefined) {
  const loggedAt = (msg: string) => timeOf(log.find((line) => line['msg'] === msg));
  const [started, connected, joined] = ['started', 'connected to the Serf agent', 'joined the cluster'].map(
    loggedAt,
  );
  const entries = balancerLogs.flatMap((lines) => entryIn(lines, join.node) ?? []);
  const [first, ...others] = entries.sort((one, other) => one.applied - other.applied);
  const { from, readyAt: ready } = join;
  // Entries can be missing if a balancer's handler was killed during the join.
  if (!seen || !ready || !started || !connected || !joined || !first || entries.length < balancerLogs.length)
    return;
  const { firstSent, firstEnd } = seen;
  const sinceReady = inOrder([
    ready,
    connected,
    joined,
    first.seen,
    first.planned,
    first.applied,
    // The request may have been sent earlier and queued in HAProxy.
    firstSent,
    firstEnd,
  ]);
  return {
    untilReady: inOrder([from, startedAt, started, ready]),
    sinceReady,
    ready,
    asked: sinceReady.at(-2) ?? ready,
    appliedByAll: others.at(-1)?.applied ?? first.applied,
  };
}

/** Makes the timestamps monotonic, because concurrent stages can finish out of order. */
function inOrder(times: readonly number[]): number[] {
  const last = times.at(-1) ?? 0;
  return times.map((_, index) => Math.max(...times.slice(0, index + 1).map((time) => Math.min(time, last))));
}

/** Returns when a balancer saw, planned and applied the node's first entry into rotation. */
function entryIn(lines: readonly LogLine[], node: string) {
  const own = lines.filter(({ member }) => member === node);
  const isReading = ({ msg }: LogLine) => msg === 'membership';
  const plannedAt = own.findIndex((line) => line['event'] === 'ready' && !isReading(line));
  const seen = timeOf(own.slice(0, plannedAt).findLast(isReading));
  const planned = timeOf(own[plannedAt]);
  const applied = timeOf(own.slice(plannedAt).find(({ event }) => event === 'applied'));
  return seen && planned && applied ? { seen, planned, applied } : undefined;
}

const timeOf = (line: LogLine | undefined) => line && Date.parse(String(line['time']));

const sum = (numbers: readonly number[]) => numbers.reduce((total, each) => total + each, 0);
