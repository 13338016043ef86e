/** What apps behind one gateway cannot do. */
import { isDeepStrictEqual } from 'node:util';
import { type DesiredContainer, type Published, portsOf } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { bindText } from '../../model/networks.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { GatewayState, SharedPorts } from '../../state/gateway/sharing.ts';
import { gatewayFor } from '../../state/gateway/site.ts';
import { type HostTable, tablePorts } from '../../state/gateway/table.ts';
import { abbreviate, msg, suggest } from '../../support/message.ts';

/** Turns HTTP/3 off for an app that uses another's ports, because the gateway cannot route UDP. */
export function withoutSharedHttp3(desired: DesiredApp, cluster: Cluster): DesiredApp {
  const { balancers = [] } = desired;
  const { published, env } = balancers[0]?.spec ?? {};
  if (published?.https === undefined || env?.['ROLLCALL_QUIC']?.trim().toLowerCase() !== 'on') return desired;
  const owner = gatewayFor(published, cluster)?.site.owner;
  if (owner === undefined || owner === cluster.name) return desired;
  const turnedOff = ({ spec, ...rest }: DesiredContainer) => ({
    ...rest,
    spec: { ...spec, env: { ...spec.env, ROLLCALL_QUIC: 'off' } },
  });
  return { ...desired, balancers: balancers.map(turnedOff), losesHttp3: true };
}

/**
 * @param checksProxies false for a command that must work although the oldest app has changed its proxies
 * @throws CliError `PORT_TAKEN`, `IMAGE_UNFIT`
 */
export function requireShareable(shared: SharedPorts, table: HostTable, checksProxies: boolean): void {
  const { gateway, published, entry, outdated, isForeign } = shared;
  const { address, port } = gateway.site;
  const taken = (reason: string, advice: string) =>
    new CliError(
      'PORT_TAKEN',
      `port ${port} on ${bindText(address)} is in use by ${usersText(table, entry.name)}, ${reason}`,
      { advice },
    );
  if (isForeign)
    throw taken(
      'and an app on one host cannot share it with an app on several',
      'Deploy all apps in the same way, or choose other ports.',
    );
  const [old] = outdated;
  if (old !== undefined)
    throw new CliError('IMAGE_UNFIT', `the balancers of the app "${old}" are too old to share port ${port}`, {
      advice: msg`Run ${suggest(`upgrade --cluster ${old}`)} first. If they have a custom image, rebuild it before that.`,
    });
  if (published.bind !== address)
    throw taken(`but this app binds to ${published.bind}`, `To share the port, set bind to ${address}.`);
  if (entry.https !== undefined && entry.https !== (table.https ?? entry.https))
    throw taken(
      `with HTTPS on port ${table.https} instead of ${entry.https}`,
      `To share the ports, set https-port to ${table.https}.`,
    );
  const oldest = table.apps[0]?.name ?? entry.name;
  if (checksProxies && oldest !== entry.name && !isDeepStrictEqual(entry.proxies, table.proxies))
    throw taken(
      table.proxies.length > 0
        ? `with the PROXY protocol from ${abbreviate(table.proxies)}`
        : 'without the PROXY protocol',
      `Give ROLLCALL_PROXY_PROTOCOL and ROLLCALL_TRUSTED_PROXIES the same values as in "${oldest}", or change them there first.`,
    );
  requireUnlent(published, { ...gateway, table }, entry.name, [published.http, published.https]);
}

/**
 * Rejects any other use of the holders that an app has lent to a gateway.
 *
 * @param shared the ports that the app gets through that gateway
 * @throws CliError `PORT_TAKEN`
 */
export function requireUnlent(
  published: Published,
  { site, table }: GatewayState,
  app: string,
  shared: readonly (number | undefined)[] = [],
): void {
  const lent = tablePorts(table, site).find(
    ({ port }) => portsOf(published).includes(port) && !shared.includes(port),
  );
  if (site.owner !== app || !lent) return;
  throw new CliError(
    'PORT_TAKEN',
    `port ${lent.port} on ${bindText(lent.address)} is in use by ${usersText(table, app)}`,
    {
      advice: `Choose another port. To share the web ports, set bind to ${site.address} and http to ${site.port}.`,
    },
  );
}

function usersText({ apps }: HostTable, self: string): string {
  const names = apps.flatMap(({ name }) => (name === self ? [] : [`"${name}"`]));
  return names.length === 0 ? 'the gateway' : `the app${names.length > 1 ? 's' : ''} ${abbreviate(names)}`;
}
