import { isBackend, type View } from '@rollcall/membership';

/** A drain request: the node's instance ID, and the `steadyNow` time at which it arrived. */
export interface Drain {
  readonly boot: string;
  readonly at: number;
}

/** Keyed by node name. */
export type Drains = ReadonlyMap<string, Drain>;

/**
 * How long a drain lasts unless the node's tags confirm it. Gossip takes a fraction of this time. A node that
 * cancels its drain before the confirmation returns to rotation after this timeout.
 */
export const UNCONFIRMED_MS = 10_000;

/**
 * Returns the drain requests that still apply. The query arrives before the tags that confirm it, so a stale
 * `ready` must not cancel it. Once the instance's tags confirm the drain, they alone decide.
 */
export function drainsInForce(drains: Drains, view: View | undefined, now: number): Drains {
  const inForce = [...drains].filter(
    ([node, drain]) => now - drain.at < UNCONFIRMED_MS && !doTagsConfirm(node, drain, view),
  );
  return new Map(inForce);
}

function doTagsConfirm(node: string, { boot }: Drain, view: View | undefined): boolean {
  const member = view?.members.find(({ name }) => name === node);
  if (!member || 'refused' in member || member.tags.boot !== boot) return false;
  const isGoing = member.status === 'leaving' || member.status === 'left';
  return isGoing || !isBackend(member.tags) || member.tags.state === 'draining';
}
