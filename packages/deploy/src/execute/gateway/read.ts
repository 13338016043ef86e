import { type FoundGateway, findGateways, gatewaysOf } from '../../model/gateway.ts';
import { addressOf } from '../../model/port-holders.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { GatewayState } from '../../state/gateway/sharing.ts';
import { parseTable, tablePorts } from '../../state/gateway/table.ts';
import { all } from '../../support/async.ts';
import { runtimeOf } from './containers.ts';

export async function withTable(
  gateway: FoundGateway,
  cluster: Pick<Cluster, 'engine'>,
): Promise<GatewayState> {
  const runtime = runtimeOf(cluster);
  const [text, canHandBack] = await Promise.all([
    runtime.readTable(gateway, cluster),
    runtime.canHandBack?.(gateway),
  ]);
  return { ...gateway, table: parseTable(text), mustStay: canHandBack === false };
}

/** Reads all gateways of an engine. */
export async function readHostTables(cluster: Pick<Cluster, 'engine' | 'all'>): Promise<GatewayState[]> {
  return await all(findGateways(cluster.all), (each) => withTable(each, cluster));
}

/** The addresses of the ports for which an app must neither create nor remove holders, as of its snapshot. */
export async function sharedAddresses(cluster: Pick<Cluster, 'name' | 'engine' | 'all'>): Promise<string[]> {
  const gateways = await all(gatewaysOf(cluster), (each) => withTable(each, cluster));
  return gateways.flatMap(({ table, site }) => tablePorts(table, site).map(addressOf));
}
