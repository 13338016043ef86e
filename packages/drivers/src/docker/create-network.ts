/** Creates a network, and decides whether the engine or Rollcall chooses its subnet. */

import { CLUSTER_LABEL, type NetworkDefinition, specInLabels } from '@rollcall/deploy';
import { type Docker, statusOf } from '@rollcall/docker';
import { asNetwork, networkOptions } from './endpoints.ts';
import { isOutOfSubnets } from './engine-error.ts';
import { runInHostNetwork } from './host-script.ts';
import { freeSubnets } from './subnets.ts';

/** VPNs such as Tailscale keep their routes in a table of their own. */
const ROUTES_SCRIPT = '$0 ip -4 route show table all && $0 cat /etc/resolv.conf';
/** The messages of Docker and Podman. */
const SUBNET_TAKEN = /pool overlaps|overlapping IPv4|is already used/i;

/** The engine chooses for the only app on a server, as long as it has a subnet left. */
export async function createNetwork(
  docker: Docker,
  name: string,
  labels: Readonly<Record<string, string>>,
  definition: NetworkDefinition,
): Promise<void> {
  const create = async (wanted: NetworkDefinition) => {
    await docker.createNetwork({
      Name: name,
      CheckDuplicate: true,
      Labels: labels,
      ...networkOptions(wanted),
    });
  };
  if (!needsSubnet(definition)) return await create(definition);
  const networks = (await docker.listNetworks()).map(asNetwork);
  const used = networks.flatMap((each) => each.definition?.pools ?? []).flatMap(({ subnet }) => subnet ?? []);
  const createInFreeSubnet = async () => {
    for (const subnet of await usableSubnets(docker, used)) {
      try {
        await create({ ...definition, pools: [{ subnet }, ...(definition.pools ?? [])] });
        return true;
      } catch (error) {
        // The engine gives a subnet to only one of the deploys that request it at once.
        if (!SUBNET_TAKEN.test(String(error))) throw error;
      }
    }
    return false;
  };
  const owners = networks.flatMap((each) => each.labels[CLUSTER_LABEL] ?? []);
  const isShared = owners.some((owner) => owner !== labels[CLUSTER_LABEL]);
  if (isShared && (await createInFreeSubnet())) return;
  try {
    await create(definition);
  } catch (error) {
    if (isShared || !isOutOfSubnets(String(error)) || !(await createInFreeSubnet())) throw error;
  }
}

function needsSubnet({ driver = 'bridge', ipamDriver, lacksIpv4, pools = [] }: NetworkDefinition): boolean {
  return (
    driver === 'bridge' && !ipamDriver && !lacksIpv4 && pools.every(({ subnet }) => subnet?.includes(':'))
  );
}

/** There are none if the administrator has chosen the engine's addresses, or if the host's networks are unknown. */
async function usableSubnets(docker: Docker, used: readonly string[]): Promise<string[]> {
  if ((await docker.info()).DefaultAddressPools?.length > 0) return [];
  const balancer = (await docker.listContainers()).find(
    ({ Labels }) => specInLabels(Labels ?? {})?.published,
  );
  try {
    const image = balancer?.ImageID ?? 'rollcall/haproxy';
    const { exitCode, output } = await runInHostNetwork(docker, image, ROUTES_SCRIPT);
    return exitCode === 0 ? freeSubnets(used, output) : [];
  } catch (error) {
    // The engine lacks the image, or its policy forbids the host's network.
    if (statusOf(error) !== undefined) return [];
    throw error;
  }
}
