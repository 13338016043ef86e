import { DEFAULT_GOSSIP_PORT } from './agent-config.ts';

const DEFAULT_RPC_PORT = 7373;
const DEFAULT_IDENTITY_PORT = 7846;
const MAX_PORT = 65_535;

/** Where the agent listens for RPC. */
export function rpcPortFor(gossipPort: number): number {
  return shifted(DEFAULT_RPC_PORT, gossipPort);
}

/** Where the node's `IdentityServer` listens. */
export function identityPortFor(gossipPort: number): number {
  return shifted(DEFAULT_IDENTITY_PORT, gossipPort);
}

/**
 * Offsets a default port by the same amount as the gossip port, because nodes that share a network namespace
 * need distinct ports.
 */
function shifted(defaultPort: number, gossipPort: number): number {
  const port = defaultPort + gossipPort - DEFAULT_GOSSIP_PORT;
  return port >= 1 ? port : port + MAX_PORT;
}
