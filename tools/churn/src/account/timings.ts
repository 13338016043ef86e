import type { RequestRecord } from '../load/record.ts';
import type { Window } from './window.ts';

/** The timestamps of a node's traffic as clients observed it, in ms since the epoch. */
export interface NodeSeen {
  /** When its first response was complete. */
  readonly firstEnd: number;
  /** When the request for that response was sent. */
  readonly firstSent: number;
  /** When the last request that it served was sent. */
  readonly lastSent: number;
}

/** Returns every node that responded, keyed by name. */
export function nodesSeen(records: Iterable<RequestRecord>): ReadonlyMap<string, NodeSeen> {
  const seen = new Map<string, NodeSeen>();
  for (const { node, sentAt, endedAt } of records) {
    if (node === undefined) continue;
    const before = seen.get(node) ?? {
      firstEnd: Number.POSITIVE_INFINITY,
      firstSent: sentAt,
      lastSent: sentAt,
    };
    const first = endedAt < before.firstEnd ? { firstEnd: endedAt, firstSent: sentAt } : before;
    const { firstEnd, firstSent } = first;
    seen.set(node, { firstEnd, firstSent, lastSent: Math.max(before.lastSent, sentAt) });
  }
  return seen;
}

/** The duration of each join and stop as clients observed it, in ms; NaN if a node never responded. */
export interface Timings {
  /** From `docker run` to the new node's first response through any balancer. */
  readonly runToFirstAnswer: readonly number[];
  /** From the app's first passed check to its first response, including the wait for its turn in the rotation. */
  readonly readyToFirstAnswer: readonly number[];
  /** From `docker stop` to the last request that was sent to the node; 0 if none followed the stop. */
  readonly stopToLastRequest: readonly number[];
  /** From `docker stop` until the container exits. */
  readonly stopToEnd: readonly number[];
}

export function timingsOf(records: Iterable<RequestRecord>, windows: readonly Window[]): Timings {
  const seen = nodesSeen(records);
  const joins = windows.filter(({ what }) => what === 'join');
  const stops = windows.filter(({ what }) => what === 'stop');
  const firstEnd = (node: string) => seen.get(node)?.firstEnd ?? Number.NaN;
  return {
    runToFirstAnswer: joins.map(({ node, from }) => firstEnd(node) - from),
    readyToFirstAnswer: joins.map(({ node, readyAt = Number.NaN }) => Math.max(0, firstEnd(node) - readyAt)),
    stopToLastRequest: stops.map(({ node, from }) =>
      Math.max(0, (seen.get(node)?.lastSent ?? Number.NaN) - from),
    ),
    stopToEnd: stops.map(({ from, struckBy }) => struckBy - from),
  };
}
