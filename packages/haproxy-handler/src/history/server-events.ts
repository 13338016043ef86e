import { endpoint, type RegisteredServer } from '../server.ts';
import { differences } from '../servers/differences.ts';
import type { Registration } from '../servers/registered-servers.ts';

/** The events of a node, as `rollcall why` shows them. */
export type EventName =
  | 'joined'
  | 'ready'
  /** HAProxy sends it requests. */
  | 'applied'
  | 'first-request'
  /** The cluster reports it as failed. */
  | 'suspected'
  /** This balancer cannot reach it. */
  | 'unreachable'
  | 'draining'
  | 'drained'
  | 'gone'
  | 'returned'
  | 'refused';

export interface NodeEvent {
  readonly node: string;
  readonly what: EventName;
  /** Worded to follow the node's name. */
  readonly cause: string;
}

/** Derives events from the differences between two server lists. */
export function serverEvents(
  before: readonly RegisteredServer[],
  after: Pick<Registration, 'servers' | 'removed'>,
): NodeEvent[] {
  const { had, has } = differences(before, after.servers);
  const known = new Map(had.map((server) => [server.name, server]));
  const changed = has.filter((server) => known.get(server.name) !== server);
  return [
    ...changed.flatMap((server) => eventOf(known.get(server.name), server) ?? []),
    ...after.removed.map(({ name, cause }): NodeEvent => ({ node: name, what: 'gone', cause })),
  ];
}

function eventOf(before: RegisteredServer | undefined, after: RegisteredServer): NodeEvent | undefined {
  const { name: node, cause, boot, mode } = after;
  if (!before) return { node, what: 'ready', cause: `${cause}, at ${endpoint(after)}` };
  if (boot !== before.boot)
    return { node, what: 'ready', cause: `${cause} after a restart, at ${endpoint(after)}` };
  if (mode !== before.mode) return { node, what: mode === 'maint' ? 'draining' : 'returned', cause };
  const wasFailed = before.failedSince !== undefined;
  const isFailed = after.failedSince !== undefined;
  if (isFailed && !wasFailed)
    return { node, what: 'suspected', cause: `${cause}; relying on HAProxy's health check` };
  return wasFailed && !isFailed ? { node, what: 'returned', cause } : undefined;
}
