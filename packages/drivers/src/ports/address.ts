import { CliError, DUAL_STACK, type Engine } from '@rollcall/deploy';
import type { PortOptions } from './balancer-ports.ts';

/** Every host has these addresses. */
const EVERYWHERE = ['127.0.0.1', '0.0.0.0', DUAL_STACK];

/**
 * Rejects addresses that the Docker host does not have, before anything is changed.
 *
 * @param imageId any image on the engine, for a test container
 * @throws CliError `USAGE`
 */
export async function requireAddresses(
  options: Pick<PortOptions, 'bind' | 'stats-bind'>,
  imageId: string,
  engine: Engine,
): Promise<void> {
  for (const name of ['bind', 'stats-bind'] as const) {
    const wanted = options[name];
    if (wanted === undefined || EVERYWHERE.includes(wanted)) continue;
    if (await engine.canPublishAt(wanted, imageId)) continue;
    throw new CliError('USAGE', `--${name} ${wanted} is not an address of the Docker host`, {
      advice: [
        'To list its addresses, run `ip -brief address` on that host.',
        'Use 127.0.0.1 for local clients only, or 0.0.0.0 for all interfaces.',
      ],
    });
  }
}
