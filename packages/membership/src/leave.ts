import { setTimeout as pause } from 'node:timers/promises';
import type { MemberRecord } from './wire.ts';

const POLL_INTERVAL_MS = 20;
/** Gossip is sent every 200 ms, to up to three nodes, which pass it on. */
const NEXT_GOSSIP_MS = 220;

/**
 * Resolves when other members know that a leaving agent has left. The agent first broadcasts its intent to
 * leave. Once that is sent, its own record shows `left`, and the next gossip round notifies the others. A
 * member that misses that round shows the agent as `leaving` until it detects that the agent is gone.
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
