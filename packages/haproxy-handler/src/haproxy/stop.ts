import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { type Context, type DrainBudget, steadyNow } from '@rollcall/handler';
import type { Lock } from '../lock.ts';
import type { LoadBalancer } from './state.ts';

/** How long a client may still send a request on a connection that is idle or in its handshake. */
const IDLE_CLIENTS = { shareOfBudget: 0.1, minMs: 1_000, maxMs: 5_000 };
const POLL_INTERVAL_MS = 50;

export interface StopOptions extends Pick<Context<unknown>, 'services' | 'log'> {
  readonly haproxy: LoadBalancer;
  /** Held while HAProxy reloads. */
  readonly lock: Lock;
  readonly buffering?: { drain(budget: DrainBudget): Promise<void> } | undefined;
  readonly idleClientsMs?: number | undefined;
}

/** Stops HAProxy: it accepts no new connections, and completes the requests in flight within the budget. */
export async function stopHaproxy(
  { services, log, haproxy, lock, buffering, idleClientsMs }: StopOptions,
  budget: DrainBudget,
): Promise<void> {
  const { signal, deadline } = budget;
  const over = signal.aborted ? Promise.resolve() : once(signal, 'abort');
  // A running reload would start a process that accepts connections.
  await Promise.race([lock.run(async () => undefined), over]);
  await buffering?.drain(budget);
  let isDown = false;
  const down = services.down('haproxy').finally(() => {
    isDown = true;
  });
  // HAProxy usually exits during this pause. A command to an exiting worker would make the master log an alert.
  const budgetMs = deadline - steadyNow();
  const firstPauseMs = Math.max(0, Math.min(idleClientsMs ?? idleTimeFor(budgetMs), budgetMs / 2));
  await Promise.race([pause(firstPauseMs), down, over]);
  // Unknown until HAProxy has responded.
  let inFlight: number | undefined;
  const count = async () => {
    inFlight = await haproxy.countStreams().catch(() => inFlight);
  };
  while (!isDown && !signal.aborted) {
    await Promise.race([count(), over]);
    if (inFlight === 0) break;
    await pause(POLL_INTERVAL_MS);
  }
  if (!isDown) {
    if (inFlight !== 0)
      log.warn(
        { inFlight: inFlight ?? 'unknown' },
        'the stop timeout expired; aborting the requests in flight',
      );
    // Idle connections would keep it running.
    await services.signal('haproxy', 'SIGTERM');
  }
  await down;
}

function idleTimeFor(budgetMs: number): number {
  const { shareOfBudget, minMs, maxMs } = IDLE_CLIENTS;
  return Math.min(maxMs, Math.max(minMs, budgetMs * shareOfBudget));
}
