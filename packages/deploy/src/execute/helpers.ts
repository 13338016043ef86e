/** The lifecycle of helper containers: port holders, name holders, gateways and their links. They run a balancer's image. */

import type { Engine } from '../engine/engine.ts';
import type { DesiredContainer, HostPort } from '../model/container.ts';
import type { Endpoint } from '../model/endpoints.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { type GatewayPart, isGatewayPart } from '../model/gateway.ts';
import type { DesiredName } from '../model/name-holders.ts';
import type { Cluster } from '../state/cluster.ts';
import { all } from '../support/async.ts';

type Place = Pick<Cluster, 'name' | 'engine'>;
type FoundHelper = Pick<EngineContainer, 'id' | 'state' | 'networks'>;

export interface Helper {
  create(place: Place): Promise<string>;
  /** The network that `create` connects it to, if that is among the endpoints. */
  readonly firstNetwork?: string | undefined;
  readonly endpoints: readonly Endpoint[];
  /** A stopped one is started again. Others are replaced, because a prune may have removed their networks. */
  readonly isRestartable?: boolean;
}

export function portHolder(port: HostPort, balancer: DesiredContainer): Helper {
  return {
    create: ({ name, engine }) => engine.createPortHolder(name, port, balancer),
    // The IPv6 network, through which IPv6 clients keep their addresses.
    endpoints: (balancer.spec.networks ?? []).map((network) => ({ network })),
  };
}

export function nameHolder(desired: DesiredName, balancer: DesiredContainer): Helper {
  return {
    create: ({ name, engine }) => engine.createNameHolder(name, desired, balancer),
    firstNetwork: desired.endpoints[0]?.network,
    endpoints: desired.endpoints,
  };
}

export function gatewayPart(part: GatewayPart, balancer: DesiredContainer): Helper {
  return {
    create: ({ name, engine }) => engine.createGatewayPart(name, part, balancer),
    endpoints: [],
    isRestartable: true,
  };
}

/**
 * Makes a helper run in all its networks. A new one that does not start is removed again.
 *
 * @param found its current container
 * @returns its ID
 * @throws CliError also `PORT_TAKEN`
 */
export async function ensureHelper(
  helper: Helper,
  found: FoundHelper | undefined,
  place: Place,
): Promise<string> {
  const { engine } = place;
  const kept = found?.state === 'running' || helper.isRestartable ? found : undefined;
  if (found && !kept) await engine.remove(found.id);
  const id = kept?.id ?? (await helper.create(place));
  const joined = kept?.networks ?? [helper.firstNetwork];
  try {
    for (const endpoint of helper.endpoints.filter(({ network }) => !joined.includes(network)))
      await engine.connect(endpoint.network, id, endpoint);
    await engine.start(id);
    return id;
  } catch (error) {
    if (!kept) await engine.remove(id);
    throw error;
  }
}

/** A gateway and its links first complete their requests. A holder has none. */
export async function removeHelpers(
  helpers: readonly { readonly id: string; readonly labels?: EngineContainer['labels'] }[],
  { engine }: { readonly engine: Engine },
): Promise<void> {
  await all(helpers, async ({ id, labels = {} }) => {
    if (isGatewayPart(labels)) await engine.stop(id);
    await engine.remove(id);
  });
}
