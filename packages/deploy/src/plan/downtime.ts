import type { FoundContainer, Spec } from '../model/container.ts';
import { addressOf, hostPorts } from '../model/port-holders.ts';

/** Why replacing a balancer closes its ports for a few seconds; undefined if it does not. */
export function whyPortsClose({ heldPorts }: FoundContainer, { published }: Spec): string | undefined {
  if (!heldPorts) return 'it publishes them itself';
  const moved = (published ? hostPorts(published) : []).find((next) =>
    heldPorts.some((held) => held.port === next.port && addressOf(held) !== addressOf(next)),
  );
  return moved && `port ${moved.port} moves to ${moved.address}`;
}
