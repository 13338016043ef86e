import type { HaproxyState } from '../haproxy/state.ts';
import { keyOf, type RegisteredServer } from '../server.ts';
import type { NodeEvent } from './server-events.ts';

/** How long the balancer polls more often for a new node's first request. */
const EXPECTED_MS = 3_000;

interface Expected {
  readonly since: number;
  /** The server's request count when it entered rotation; undefined until HAProxy has been read again. */
  readonly before?: number;
}

/**
 * Finds the events that only HAProxy's counters show: a node's first request, and its last one before it is drained.
 */
export class TrafficEvents {
  /** Nodes whose first request has not come yet. */
  #expected = new Map<string, Expected>();
  /** The instances that are known to be drained. */
  #drained = new Set<string>();
  #last: HaproxyState | undefined;

  /** Call this when a node enters rotation. */
  expectFirstRequest(node: string, now: number): void {
    this.#expected.set(node, { since: now });
  }

  /** How long the newest node has been waiting for its first request; undefined if none is expected any more. */
  expectingForMs(now: number): number | undefined {
    const shortest = [...this.#expected.values()].reduce(
      (ms, { since }) => Math.min(ms, now - since),
      EXPECTED_MS,
    );
    return shortest < EXPECTED_MS ? shortest : undefined;
  }

  read(servers: readonly RegisteredServer[], current: HaproxyState): NodeEvent[] {
    const last = this.#last;
    this.#last = current;
    const expected = this.#expected;
    const drained = this.#drained;
    this.#expected = new Map();
    this.#drained = new Set();
    const events: NodeEvent[] = [];
    for (const server of servers) {
      const { name: node, boot, mode } = server;
      const awaited = expected.get(node);
      if (mode === 'ready' && !awaited) continue;
      const key = keyOf(server);
      const [had, has] = [last?.servers.get(key), current.servers.get(key)];
      if (awaited) {
        const isSameProcess = last?.worker === current.worker;
        const before = isSameProcess ? (awaited.before ?? had?.requests ?? 0) : 0;
        if (has && has.requests > before)
          events.push({ node, what: 'first-request', cause: 'received its first request' });
        else this.#expected.set(node, { since: awaited.since, before });
      }
      if (mode === 'ready') continue;
      const instance = `${node} ${boot}`;
      // Only trust a count that was read after the server left rotation.
      const isIdle = had?.mode === 'maint' && has?.inFlight === 0;
      if (drained.has(instance) || isIdle) this.#drained.add(instance);
      if (isIdle && !drained.has(instance))
        events.push({ node, what: 'drained', cause: 'has no more requests in flight' });
    }
    return events;
  }
}
