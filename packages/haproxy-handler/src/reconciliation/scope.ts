import type { CurrentServer } from '../haproxy/state.ts';
import { keyOf, type Server } from '../server.ts';
import { differences } from '../servers/differences.ts';

/** The servers that one reconciliation compares with HAProxy's. */
export interface Scope<S extends Server> {
  readonly desired: readonly S[];
  /** Keyed by `keyOf`. */
  readonly current: ReadonlyMap<string, CurrentServer>;
  /** The nodes that may have lost their server. */
  readonly earlierNodes: readonly string[];
}

/**
 * Leaves out the servers that cannot need a step. Pure.
 *
 * @param settled the desired servers of the previous reconciliation, all of which `current` is known to match
 */
export function changedSince<S extends Server>(
  settled: readonly S[],
  desired: readonly S[],
  current: ReadonlyMap<string, CurrentServer>,
): Scope<S> {
  const { had, has } = differences(settled, desired);
  const affected = new Map<string, CurrentServer>();
  for (const key of [...had, ...has].map(keyOf)) {
    const server = current.get(key);
    if (server) affected.set(key, server);
  }
  return { desired: has, current: affected, earlierNodes: had.map(({ name }) => name) };
}
