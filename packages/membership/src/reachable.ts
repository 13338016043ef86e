import { createConnection } from 'node:net';
import { DEFAULT_GOSSIP_PORT } from './agent-config.ts';
import { parseEndpoint } from './endpoint.ts';
import { endAfter } from './time-limit.ts';

const TIMEOUT_MS = 500;

/** Whether a node's gossip port, given as `ip:port` or `[ip]:port`, accepts connections. */
export type IsReachable = (address: string) => Promise<boolean>;

/**
 * Probes with a TCP connection and a 500 ms timeout. Joining an unresponsive address takes Serf up to 10 s
 * and delays all other joins.
 */
export const isReachable: IsReachable = (address) => {
  const endpoint = parseEndpoint(address, DEFAULT_GOSSIP_PORT);
  if (!endpoint) return Promise.resolve(false);
  const socket = createConnection(endpoint);
  return new Promise((resolve) => {
    const timer = endAfter(TIMEOUT_MS, socket);
    const settle = (reachable: boolean) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(reachable);
    };
    socket.on('error', () => settle(false));
    socket.once('connect', () => settle(true));
  });
};
