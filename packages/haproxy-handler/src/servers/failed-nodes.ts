import type { RegisteredServer } from '../server.ts';
import type { IsUp } from './reachability.ts';

export interface FailedNodesInput {
  readonly isUp: IsUp;
  /** A `steadyNow` timestamp. */
  readonly now: number;
  readonly failedGraceMs: number;
  /** More than half of all servers have failed. */
  readonly isMassFailure: boolean;
  /** A server of another backend is alive, and up. */
  readonly isServedElsewhere: boolean;
}

/**
 * Decides which servers of failed nodes to remove from a backend. A server that is down is removed, and one
 * that is up stays for the grace period. Two exceptions cover a balancer that is probably partitioned:
 * - If more than half of all servers have failed, those that are up stay indefinitely.
 * - If no remaining server is up, none is removed during the grace period; HAProxy sends no requests to a
 *   server that is down anyway. After that, they are removed if another backend has a server that is up,
 *   which shows that the balancer is not isolated.
 *
 * @param others the backend's servers whose nodes have not failed
 */
export function judgeFailed(
  failed: readonly RegisteredServer[],
  others: readonly RegisteredServer[],
  input: FailedNodesInput,
): { kept: readonly RegisteredServer[]; removed: { name: string; cause: string }[] } {
  const reasons = new Map(failed.map((server) => [server, whyRemoved(server, input)]));
  const staying = failed.filter((server) => reasons.get(server) === undefined);
  const isAnyLeft = [...staying, ...others].some((server) => mayServe(server, input.isUp));
  const kept: RegisteredServer[] = [];
  const removed: { name: string; cause: string }[] = [];
  for (const server of failed) {
    const why = reasons.get(server);
    const mayGo = isAnyLeft || (input.isServedElsewhere && isGraceOver(server, input));
    if (why === undefined || !mayGo) kept.push(server);
    else removed.push({ name: server.name, cause: `${server.cause}, and ${why}` });
  }
  return { kept, removed };
}

/** Whether a server is in rotation and not down. */
export function mayServe(server: RegisteredServer, isUp: IsUp): boolean {
  return server.mode === 'ready' && isUp(server) !== false;
}

function whyRemoved(server: RegisteredServer, input: FailedNodesInput): string | undefined {
  // HAProxy runs no health checks on a server in maintenance.
  if (server.mode === 'ready' && input.isUp(server) === false) return 'the balancer cannot reach it either';
  if (input.isMassFailure || !isGraceOver(server, input)) return undefined;
  return `its grace period of ${input.failedGraceMs / 1000} s has expired`;
}

function isGraceOver(
  { failedSince = 0 }: RegisteredServer,
  { now, failedGraceMs }: FailedNodesInput,
): boolean {
  return now - failedSince >= failedGraceMs;
}
