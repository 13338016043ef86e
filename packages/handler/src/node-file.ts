import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { agentConfig, agentName, isNodeName, type LogLevel, rpcPortFor } from '@rollcall/membership';
import * as v from 'valibot';
import { HandlerError } from './errors.ts';
import { AGENT_FILE, NODE_FILE, RUN } from './paths.ts';
import { randomBytes } from './random-bytes.ts';
import { gossipKey, type Settings } from './settings.ts';

/** The identity of a node instance and the RPC settings of its agent. */
const NodeFile = v.object({
  name: v.pipe(v.string(), v.check(isNodeName, 'the name is not valid')),
  boot: v.pipe(v.string(), v.regex(/^[0-9a-f]{12}$/, 'the instance ID is not twelve hexadecimal digits')),
  rpcAuthKey: v.pipe(v.string(), v.nonEmpty('the RPC key is empty')),
  /** Where the agent listens for RPC, on loopback. */
  rpcPort: v.pipe(v.number('there is no RPC port'), v.integer('the RPC port is not an integer')),
  /** An address at which other nodes can reach this container, if it has one. */
  address: v.exactOptional(v.string()),
});
export type NodeFile = Readonly<v.InferOutput<typeof NodeFile>>;

/**
 * Maps the handler's log level to the agent's. At INFO, the agent would duplicate the handler's log of
 * membership changes.
 */
const AGENT_LOG_LEVELS: Record<Settings['logLevel'], LogLevel> = {
  error: 'ERR',
  warn: 'WARN',
  info: 'WARN',
  debug: 'DEBUG',
};

/** The files contain the gossip key and the RPC key. */
const MODE = 0o600;

/**
 * Whether the node has been prepared since the container started. If so, its other services may be running.
 */
export function isPrepared(): boolean {
  return existsSync(NODE_FILE);
}

/**
 * Writes the agent's configuration and then the node file, which marks the node as prepared.
 *
 * @throws HandlerError `NOT_PREPARED` if the container was not started through `/init`
 */
export function writeNodeFiles(
  { address, ...settings }: Settings & Pick<NodeFile, 'address'>,
  key = gossipKey(settings.gossipKey),
): NodeFile {
  const node: NodeFile = {
    name: settings.node,
    boot: newInstanceId(),
    rpcAuthKey: randomBytes(24).toString('base64url'),
    rpcPort: rpcPortFor(settings.gossipPort),
    ...(address !== undefined && { address }),
  };
  const agent = agentConfig({
    name: agentName(node.name, node.boot),
    gossipPort: settings.gossipPort,
    ...(settings.advertise === undefined ? {} : { advertise: settings.advertise }),
    ...(key === undefined ? {} : { key }),
    rpcPort: node.rpcPort,
    rpcAuth: node.rpcAuthKey,
    logLevel: AGENT_LOG_LEVELS[settings.logLevel],
  });
  try {
    writeFileSync(AGENT_FILE, `${JSON.stringify(agent, undefined, 2)}\n`, { mode: MODE });
    // Write atomically, because the handler may be killed at any time.
    writeFileSync(`${NODE_FILE}.new`, `${JSON.stringify(node)}\n`, { mode: MODE });
    renameSync(`${NODE_FILE}.new`, NODE_FILE);
  } catch (cause) {
    const why = (cause as Error).message;
    throw new HandlerError('NOT_PREPARED', `${RUN} is not writable: ${why}`, { cause });
  }
  return node;
}

/** Instance IDs sort by start time: eleven hex digits of ms since the epoch, then one random digit. */
function newInstanceId(): string {
  const digit = randomBytes(1).toString('hex').slice(1);
  return `${Date.now().toString(16).padStart(11, '0')}${digit}`;
}

/**
 * Returns undefined if the node has not been prepared since the container started.
 *
 * @throws HandlerError `NOT_PREPARED` if the file is unreadable or invalid
 */
export function readNodeFile(path = NODE_FILE): NodeFile | undefined {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new HandlerError('NOT_PREPARED', `${path} cannot be read`, { cause });
  }
  const node = v.safeParse(v.pipe(v.string(), v.parseJson(), NodeFile), text);
  if (node.success) return node.output;
  throw new HandlerError('NOT_PREPARED', `${path} is not valid: ${node.issues[0].message}`);
}
