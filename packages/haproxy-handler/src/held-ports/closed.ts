import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { PULSE_FILE } from './holder-directory.ts';
import type { NameHolders } from './name-holders.ts';
import type { PortHolderDirectory } from './port-holders.ts';

const PULSE_TIMEOUT_MS = 30_000;
const HANDOVER_TIMEOUT_MS = 60_000;

/** A way into the balancer whose holder has stopped. HAProxy keeps the socket, and only gets no more clients. */
export interface Closed {
  readonly kind: 'port' | 'name' | 'gateway';
  readonly name: string;
}

export async function closedPorts({ held, linked, holders }: PortHolderDirectory): Promise<Closed[]> {
  const { direct, link } = holders;
  const closed = held.map(async ({ port, holder }): Promise<Closed[]> => {
    const own = direct.find((each) => each.port === port);
    const shared = link?.holders.find((each) => each.port === port);
    if (own && (await isHeld(own.socket))) return [];
    if (shared && (await isHeld(shared.socket)) && (await hasPulse(dirname(shared.socket)))) return [];
    if (own && !shared) return [{ kind: 'port', name: holder }];
    // A link that stops removes its sockets. Any other port has never had a holder here, like the dashboard's on a worker.
    return linked.some((each) => each.port === port) ? [{ kind: 'gateway', name: '' }] : [];
  });
  return (await Promise.all(closed)).flat();
}

/** @param ports those that HAProxy has for each service */
export async function closedNames(holders: NameHolders, ports: Record<string, number[]>): Promise<Closed[]> {
  const closed = Object.entries(ports).map(async ([name, [port]]): Promise<Closed[]> => {
    const holder = holders.get(name);
    return holder && !(await isHeld(holder.socket, port)) ? [{ kind: 'name', name }] : [];
  });
  return (await Promise.all(closed)).flat();
}

/**
 * Requests the sockets, which the kernel then discards. The exchange is not cut short, because a name holder would make
 * the balancers reload.
 */
function isHeld(path: string, port?: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path, () => resolve(true));
    socket.on('error', () => resolve(false)).on('data', () => socket.destroy());
    socket.setTimeout(HANDOVER_TIMEOUT_MS, () => socket.destroy());
    if (port !== undefined) socket.write(new Uint8Array(Uint16Array.of(port).buffer));
  });
}

async function hasPulse(directory: string): Promise<boolean> {
  const pulse = await stat(join(directory, PULSE_FILE)).catch(() => undefined);
  return !pulse || Math.abs(Date.now() - pulse.mtimeMs) < PULSE_TIMEOUT_MS;
}
