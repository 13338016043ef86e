import { randomBytes } from 'node:crypto';
import type { EngineNetwork } from '../engine/engine.ts';
import type { FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { CLUSTER_LABEL } from '../model/labels.ts';
import { ipv6NetworkName } from '../model/networks.ts';
import type { Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';

/** @throws CliError `NAME_TAKEN` if the network exists and does not belong to the cluster */
export function requireOwnNetwork(network: EngineNetwork | undefined, cluster: string): void {
  if (!network || network.labels[CLUSTER_LABEL] === cluster) return;
  throw new CliError(
    'NAME_TAKEN',
    `the network "${network.name}" exists and does not belong to this cluster`,
    {
      advice: 'Remove it, or choose another cluster name with --cluster.',
    },
  );
}

/** @throws CliError `NAME_TAKEN` */
export async function ensureIpv6Network({ name: cluster, engine, progress }: DeployContext): Promise<void> {
  const name = ipv6NetworkName(cluster);
  const network = await engine.network(name);
  requireOwnNetwork(network, cluster);
  if (network) return;
  progress.print(
    `Creating the network ${name}. Docker enables IPv6 forwarding for it, so a host that relies on the kernel's ` +
      'router advertisements needs accept_ra=2.\n',
  );
  await engine.createNetwork(
    name,
    { [CLUSTER_LABEL]: cluster },
    { hasIpv6: true, pools: [{ subnet: uniqueLocalSubnet() }] },
  );
}

/** Returns a /64 with a random global ID (RFC 4193). Docker before 27 has no default IPv6 address pool. */
function uniqueLocalSubnet(): string {
  const id = randomBytes(5).toString('hex');
  return `fd${id.slice(0, 2)}:${id.slice(2, 6)}:${id.slice(6)}::/64`;
}

export async function createNetwork({ name, engine }: Cluster): Promise<void> {
  await engine.createNetwork(name, { [CLUSTER_LABEL]: name });
}

/** A network that stays behind does no harm, and the next deploy tries again. */
export async function removeUnusedNetwork(
  { id, name }: EngineNetwork,
  { engine, progress }: DeployContext,
): Promise<void> {
  try {
    // The engine would remove the network of a stopped container, which could then not start.
    const members = (await engine.containers()).filter(({ networks }) => networks.includes(name));
    const users = members.length > 0 ? members.map((each) => each.name) : await engine.networkUsers(id);
    if (users.length === 0) await engine.removeNetwork(id);
    else progress.warn(`the network ${name} was kept, because it is in use by ${users.join(', ')}.`);
  } catch (error) {
    if (!(error instanceof CliError) || error.code !== 'ENGINE_FAILED') throw error;
    progress.warn(`the network ${name} was kept: ${error.message}`);
  }
}

/** The sidecars of a container. */
export function appSidecars(app: string, containers: readonly FoundContainer[]): FoundContainer[] {
  return containers.filter(({ spec }) => spec?.app?.name === app);
}

/** Disconnects the users' own containers that `rollcall add` connected, when their last sidecar is gone. */
export async function disconnectApps(
  gone: readonly FoundContainer[],
  { name, engine, containers, all }: Cluster,
): Promise<void> {
  const staying = containers.filter((each) => !gone.some(({ id }) => id === each.id));
  for (const { spec } of gone) {
    const container = all.find((each) => each.name === spec?.app?.name);
    if (!container || !spec?.app?.connected || appSidecars(container.name, staying).length > 0) continue;
    await engine.disconnect(name, container.id);
  }
}
