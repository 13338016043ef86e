import { isIP } from 'node:net';
import { formatEndpoint, parseEndpoint } from './endpoint.ts';
import { MembershipError } from './errors.ts';
import { isNodeName } from './node-name.ts';
import type { LogLevel } from './serf-client.ts';

export const DEFAULT_GOSSIP_PORT = 7946;

export interface AgentSettings {
  /** The node's name; must pass `isNodeName`. */
  name: string;
  /** The TCP and UDP port for gossip between agents. */
  gossipPort: number;
  /** Where other nodes reach this one: `ip` or `ip:port` (`[IPv6]:port`); default: the container's own address. */
  advertise?: string;
  /** Base64 of 16, 24 or 32 bytes; without it gossip is not encrypted. */
  key?: string;
  /** Where the agent listens on loopback for RPC. */
  rpcPort: number;
  /** The secret that RPC clients must authenticate with. */
  rpcAuth: string;
  /** Default: `WARN`, because the handler already logs membership changes. */
  logLevel?: LogLevel;
}

/**
 * Returns Serf's configuration, to be written as JSON for `serf agent -config-file`. It omits seeds and tags,
 * which the handler sets over RPC whenever the agent starts, and a snapshot, because the handler remembers
 * the addresses. Throws `AGENT_CONFIG_INVALID`.
 */
export function agentConfig(settings: AgentSettings): Record<string, string | boolean> {
  const { name, gossipPort, advertise, key, rpcPort, rpcAuth, logLevel = 'WARN' } = settings;
  if (!isNodeName(name))
    throw invalid(`The node name ${JSON.stringify(name)} may only contain letters, digits and ._-`);
  if (rpcAuth === '') throw invalid('The rpc_auth key is empty');
  return {
    node_name: name,
    bind: `0.0.0.0:${portNumber(gossipPort)}`,
    ...(advertise !== undefined && { advertise: advertised(advertise, gossipPort) }),
    ...(key !== undefined && { encrypt_key: key }),
    rpc_addr: `127.0.0.1:${portNumber(rpcPort)}`,
    rpc_auth: rpcAuth,
    log_level: logLevel,
    // The local profile loses joins and leaves in small clusters.
    profile: 'lan',
    // The agent leaves the cluster only on SIGINT. After a stray SIGTERM, s6 restarts it.
    leave_on_terminate: false,
    skip_leave_on_interrupt: false,
    // How often to retry a failed node, and how long to remember nodes that failed or left. With Serf's
    // default of 24 h, most members of an elastic cluster would be stale. A node that returns later joins
    // through its seeds.
    reconnect_interval: '5s',
    reconnect_timeout: '5m',
    tombstone_timeout: '5m',
  };
}

/** Always includes the port, because Serf would default to 7946 regardless of the bind port. */
function advertised(text: string, defaultPort: number): string {
  const { host, port } = parseEndpoint(text, defaultPort) ?? {};
  if (host !== undefined && port !== undefined && isIP(host) !== 0) return formatEndpoint(host, port);
  throw invalid(`The advertise address ${JSON.stringify(text)} is not an IP address or ip:port`);
}

function portNumber(port: number): number {
  if (Number.isInteger(port) && port >= 1 && port <= 65_535) return port;
  throw invalid(`The port ${port} is not an integer from 1 to 65535`);
}

function invalid(what: string): MembershipError {
  return new MembershipError('AGENT_CONFIG_INVALID', what);
}
