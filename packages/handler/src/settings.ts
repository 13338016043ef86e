import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { type Collector, parseCollector } from '@rollcall/log-shipping';
import { DEFAULT_GOSSIP_PORT, isNodeName, parseEndpoint, parseGossipKey } from '@rollcall/membership';
import { decodeText } from '@rollcall/templating/files';
import { clean } from './config.ts';
import { HandlerError } from './errors.ts';
import { DEFAULT_GOSSIP_KEY_FILE } from './paths.ts';
import { type ConfigOf, integer, oneOf, parsed } from './variable.ts';

/** The variables that every image has. */
export const settings = {
  node: parsed<string>({
    name: 'ROLLCALL_NODE',
    about: "The node's name, unique in the cluster",
    fallback: hostname(),
    allowed: 'at most 63 letters, digits, ".", "_" and "-", starting with a letter or digit',
    parse: (text) => (isNodeName(text) ? text : undefined),
    plain: '[A-Za-z0-9][A-Za-z0-9._-]{0,62}',
  }),
  join: parsed<readonly string[]>({
    name: 'ROLLCALL_JOIN',
    about: 'Comma-separated nodes or DNS names to join; one reachable node is enough',
    fallback: ['rollcall'],
    allowed: 'a comma-separated list of names or addresses, each with an optional :port',
    parse: parseSeeds,
  }),
  advertise: parsed<string | undefined>({
    name: 'ROLLCALL_ADVERTISE',
    about:
      "Address at which other nodes reach this node's Serf agent, if it differs from its outgoing address",
    fallback: undefined,
    allowed: 'an IP address with an optional :port ([v6]:port)',
    parse: parseAddress,
  }),
  gossipPort: integer({
    name: 'ROLLCALL_GOSSIP_PORT',
    about: 'Port of the Serf agent, TCP and UDP',
    fallback: DEFAULT_GOSSIP_PORT,
    min: 1,
    max: 65535,
  }),
  gossipKey: parsed<string | undefined>({
    name: 'ROLLCALL_GOSSIP_KEY',
    about: `Key that encrypts gossip; defaults to the contents of ${DEFAULT_GOSSIP_KEY_FILE}, and without a key gossip is not encrypted`,
    fallback: undefined,
    allowed: '16, 24 or 32 bytes in base64',
    secret: true,
    parse: parseKey,
    // Matches a 32-byte key.
    plain: '[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=',
  }),
  controlKey: parsed<string | undefined>({
    name: 'X_ROLLCALL_CONTROL_KEY',
    about:
      'Public key with which the CLI runs commands in a Swarm task; the control port is closed when unset',
    fallback: undefined,
    allowed: 'an Ed25519 public key in base64url',
    parse: (text) => (/^[\w-]{43}$/.test(text) ? text : undefined),
  }),
  logLevel: oneOf({
    name: 'ROLLCALL_LOG_LEVEL',
    about: "Log level of the node's own processes; Serf logs only problems unless it is `debug`",
    fallback: 'info',
    words: ['error', 'warn', 'info', 'debug'],
  }),
  syslog: parsed<Collector | undefined>({
    name: 'ROLLCALL_SYSLOG',
    about: 'Collector that receives a copy of all logs, as syslog over TCP; disabled when unset',
    fallback: undefined,
    allowed: 'tcp://HOST or tcp://HOST:PORT',
    parse: parseCollector,
  }),
  syslogFraming: oneOf({
    name: 'ROLLCALL_SYSLOG_FRAMING',
    about:
      'Message framing that the collector expects: `newline` is the default of Fluent Bit, Fluentd and the OpenTelemetry Collector',
    fallback: 'octet-counting',
    words: ['octet-counting', 'newline'],
  }),
  syslogBufferMb: integer({
    name: 'ROLLCALL_SYSLOG_BUFFER_MB',
    about: 'Size of the disk buffer used while the collector is unreachable, in megabytes (10^6 bytes)',
    fallback: 16,
    min: 1,
    max: 1000,
  }),
  drainSeconds: integer({
    name: 'ROLLCALL_DRAIN_SECONDS',
    about:
      "How long a stopping node waits for requests in flight; set the container's stop timeout 5 s higher (`docker stop -t`)",
    fallback: 5,
    min: 0,
    max: 86_400,
  }),
  stopSeconds: integer({
    name: 'ROLLCALL_STOP_SECONDS',
    about:
      "How long the processes of a drained node may take to exit; add the same time to the container's stop timeout",
    fallback: 4,
    min: 1,
    max: 86_400,
  }),
};

export type Settings = ConfigOf<typeof settings>;

/**
 * Returns the gossip key from its variable or from the default file, or undefined if neither exists.
 *
 * @throws HandlerError `BAD_CONFIGURATION` if the file is unreadable or does not contain a key
 */
export function gossipKey(given: string | undefined, file = DEFAULT_GOSSIP_KEY_FILE): string | undefined {
  if (given !== undefined) return given;
  try {
    return parseGossipKey(clean(decodeText(readFileSync(file), file)));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new HandlerError('BAD_CONFIGURATION', `${file}: ${(error as Error).message}`, { cause: error });
  }
}

function parseKey(text: string): string | undefined {
  try {
    return parseGossipKey(text);
  } catch {
    return undefined;
  }
}

function parseSeeds(text: string): readonly string[] | undefined {
  const seeds = text.split(',').map((seed) => seed.trim());
  return seeds.every((seed) => parseEndpoint(seed, DEFAULT_GOSSIP_PORT)) ? seeds : undefined;
}

function parseAddress(text: string): string | undefined {
  const endpoint = parseEndpoint(text, DEFAULT_GOSSIP_PORT);
  return endpoint && isIP(endpoint.host) !== 0 ? text : undefined;
}
