import { isNodeName } from '@rollcall/membership';
import { HandlerError } from './errors.ts';
import { type NodeFile, writeNodeFiles } from './node-file.ts';
import { addressTowards, ownAddresses, requireFree } from './own-network.ts';
import { type Settings, settings } from './settings.ts';

/**
 * Writes the identity of this node instance and the configuration of its agent.
 *
 * @throws HandlerError `BAD_CONFIGURATION`, `NOT_PREPARED`
 */
export async function prepare(config: Settings): Promise<NodeFile> {
  requireName(config.node);
  await requireFree(config.gossipPort);
  const address = await ownAddress(config);
  return writeNodeFiles({
    ...config,
    advertise: config.advertise ?? address,
    ...(address !== undefined && { address }),
  });
}

/** The default is the host name, which may be invalid. */
function requireName(name: string): void {
  if (isNodeName(name)) return;
  const { name: variable, allowed } = settings.node;
  throw new HandlerError(
    'BAD_CONFIGURATION',
    `the host name ${JSON.stringify(name)} is not a valid node name; set ${variable}, which must be ${allowed}`,
  );
}

/** Returns a local address of this container. The advertised address may belong to a host in front of it. */
async function ownAddress({ join: seeds, advertise }: Settings): Promise<string | undefined> {
  const all = ownAddresses();
  const [own, ...more] = all;
  if (advertise !== undefined) return all.find((each) => each === advertise.split(':')[0]) ?? own;
  if (more.length === 0) return own;
  return await addressTowards(seeds, () => {
    const msg = `several networks: waiting for ${seeds.join(', ')} (ROLLCALL_JOIN) to resolve, to find the cluster's network; set ROLLCALL_ADVERTISE to start immediately`;
    process.stdout.write(`${JSON.stringify({ level: 'info', service: 'handler', msg })}\n`);
  });
}
