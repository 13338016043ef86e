import type { HaproxyState } from '../haproxy/state.ts';
import { keyOf, type RegisteredServer } from '../server.ts';
import type { NodeEvent } from './server-events.ts';

/** For how long a node's first request is expected at any moment. */
const EXPECTED_MS = 3_000;

interface Expected {
  readonly since: number;
  /** Requests that the node had got before; undefined until HAProxy was read again. */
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

  /** A node has just been put into rotation. */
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
      // A count from before it left the rotation does not apply.
      const isIdle = had?.mode === 'maint' && has?.inFlight === 0;
      if (drained.has(instance) || isIdle) this.#drained.add(instance);
      if (isIdle && !drained.has(instance))
        events.push({ node, what: 'drained', cause: 'has no more requests in flight' });
    }
    return events;
  }
}
