/** Tests the overlay network between the manager and the other hosts. */
import type { Engine, FoundContainer } from '@rollcall/deploy';

const ECHO = '/opt/rollcall/bin/echo';
/** It fills many packets of the largest size, in both directions. */
const LARGE_MESSAGE = 'x'.repeat(32 * 1024);

/**
 * Explains why the manager cannot exchange data with a balancer on another host; undefined if it can.
 *
 * @returns a clause about the host
 */
export async function linkProblem(
  engine: Pick<Engine, 'exec'>,
  { id }: FoundContainer,
  isEncrypted: boolean,
): Promise<string | undefined> {
  const [small, large] = await Promise.all([engine.exec(id, [ECHO]), engine.exec(id, [ECHO, LARGE_MESSAGE])]);
  if (large) return undefined;
  if (small) {
    return (
      'small packets reach it, but large ones do not. The link has a lower MTU than the overlay network: set ' +
      'x-rollcall.swarm.mtu to the MTU of the link'
    );
  }
  const ports = `UDP 4789, TCP and UDP 7946${isEncrypted ? ', or IP protocol 50, or a kernel lacks ESP' : ''}`;
  return `the overlay network does not reach it. Unless it is overloaded or has just gone down, a firewall between the hosts blocks ${ports}`;
}
