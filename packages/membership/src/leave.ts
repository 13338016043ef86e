import { setTimeout as pause } from 'node:timers/promises';
import type { MemberRecord } from './wire.ts';

const POLL_INTERVAL_MS = 20;
/** Gossip is sent every 200 ms, to up to three nodes, which pass it on. */
const NEXT_GOSSIP_MS = 220;

/**
 * Resolves when others know that an agent, which was asked to leave, has left. It tells them first that it is leaving. When
 * that is sent, its own record says `left`, and the next gossip notifies the others. If one misses it, that takes the agent
 * for `leaving` until it finds it gone.
 *
 * @param self the agent's name
 */
export async function untilOthersKnow(
  self: string,
  members: () => Promise<readonly MemberRecord[]>,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const records = await members();
    const own = records.find(({ Name }) => Name === self)?.Status;
    const isAlone = !records.some(({ Name, Status }) => Name !== self && Status === 'alive');
    if (isAlone && own !== 'alive') return;
    const hasLeft = own === 'left';
    await pause(hasLeft ? NEXT_GOSSIP_MS : POLL_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
    if (hasLeft) return;
  }
}
