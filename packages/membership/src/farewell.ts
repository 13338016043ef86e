import { once } from 'node:events';
import { connect } from 'node:net';
import { endAfter } from './time-limit.ts';

/** A departure notice, which identifies the node instance that is stopping. */
export interface Farewell {
  readonly name: string;
  readonly boot: string;
}

const TIMEOUT_MS = 300;
/** The response of a node that has relayed the departure. */
export const FAREWELL_RESPONSE = 'known\n';

export function farewellLine({ name, boot }: Farewell): string {
  return `left ${name} ${boot}\n`;
}

/** Returns undefined for any other line. */
export function parseFarewell(line: string): Farewell | undefined {
  const [, name, boot] = /^left (\S{1,63}) ([0-9a-z]{1,32})\n$/.exec(line) ?? [];
  return name !== undefined && boot !== undefined ? { name, boot } : undefined;
}

/**
 * Notifies another node's identity server that this node is stopping. That node relays the departure, so the
 * cluster does not have to wait for this node's own gossip.
 *
 * @returns whether the node relays it, which nodes of earlier versions do not
 */
export async function sayFarewell(
  farewell: Farewell,
  { address, port }: { readonly address: string; readonly port: number },
): Promise<boolean> {
  const socket = connect({ host: address, port });
  const limit = endAfter(TIMEOUT_MS, socket);
  let text = '';
  socket.on('data', (chunk) => {
    text += chunk;
    if (text.endsWith(FAREWELL_RESPONSE)) socket.end();
  });
  try {
    socket.write(farewellLine(farewell));
    await once(socket, 'close');
    return text.endsWith(FAREWELL_RESPONSE);
  } catch {
    return false;
  } finally {
    clearTimeout(limit);
    socket.destroy();
  }
}
