import {
  balancerName,
  CliError,
  DNS_PORT,
  type FoundContainer,
  type Published,
  portsOf,
  statsAddress,
  tcpPortsOf,
} from '@rollcall/deploy';
import { hostOf, isPublicHost, type Route } from '@rollcall/membership';

export const DEFAULT_PORTS = { bind: '127.0.0.1', http: 8080, stats: 1936 };
/** Clients and CAs expect the standard ports. */
export const HTTPS_PORTS = { http: 80, https: 443 };
const EVERYWHERE = '0.0.0.0';
const HIGHEST_PORT = 65_535;

/** The command-line options for the first balancer's ports. Omitted options keep their current values. */
export interface PortOptions {
  readonly bind: string | undefined;
  readonly 'stats-bind': string | undefined;
  readonly http: number | undefined;
  readonly https: boolean | undefined;
  readonly 'https-port': number | undefined;
  readonly stats: number | undefined;
  /** The ports of TCP routes to publish, in addition to those already published. */
  readonly publish: readonly number[] | undefined;
}

/**
 * Returns the first balancer's ports. Publishing a port recreates the balancer, so without --publish, TCP routes are
 * published only for a new balancer. Enabling HTTPS for a public host binds to all addresses.
 *
 * @param routes the routes on the command line
 * @param allRoutes the routes of all services
 */
export function firstBalancerPorts(
  options: PortOptions,
  routes: readonly Route[],
  balancers: readonly FoundContainer[],
  allRoutes: readonly Route[] = routes,
): Published {
  const first = balancers.find(({ node }) => node === balancerName(0));
  const before = first?.spec?.published;
  const { http, stats, publish = first ? [] : tcpPortsOf(routes) } = options;
  const https = httpsPort(options, before);
  const isNew = https !== undefined && before?.https === undefined;
  const isPublic = isNew && allRoutes.flatMap((route) => hostOf(route) ?? []).some(isPublicHost);
  const bind = options.bind ?? (isPublic ? EVERYWHERE : undefined);
  // The stats page is not for clients, so it does not follow --bind.
  const statsBind =
    options['stats-bind'] ?? before?.statsBind ?? (bind === undefined ? undefined : DEFAULT_PORTS.bind);
  const tcp = { ...before?.tcp, ...Object.fromEntries(publish.map((port) => [port, port])) };
  return {
    bind: bind ?? before?.bind ?? DEFAULT_PORTS.bind,
    http: http ?? (isNew ? HTTPS_PORTS.http : before?.http) ?? DEFAULT_PORTS.http,
    ...(https !== undefined && { https }),
    stats: stats ?? before?.stats ?? DEFAULT_PORTS.stats,
    ...(statsBind !== undefined && { statsBind }),
    ...(Object.keys(tcp).length > 0 && { tcp }),
  };
}

function httpsPort(options: PortOptions, before: Published | undefined): number | undefined {
  const { https: isOn, 'https-port': port = before?.https } = options;
  return isOn ? (port ?? HTTPS_PORTS.https) : isOn === false ? undefined : port;
}

/** Describes what is using a port; undefined if it is free. */
export type PortUser = (address: string, port: number) => Promise<string | undefined>;

/**
 * Chooses the ports of each balancer. The first gets exactly the given ones. The others keep theirs, or get the next
 * free ones.
 *
 * @throws CliError `PORT_TAKEN`, `USAGE`
 */
export async function choosePorts(
  count: number,
  first: Published,
  balancers: readonly FoundContainer[],
  userOf: PortUser,
): Promise<Published[]> {
  await requireFree(first, userOf);
  const chosen = [first];
  for (let index = 1; index < count; index += 1) {
    const current = balancers.find(({ node }) => node === balancerName(index))?.spec?.published;
    const free = new FreePorts(userOf, chosen.flatMap(portsOf));
    chosen.push(await portsAfter(chosen[index - 1] ?? first, current, free));
  }
  return chosen;
}

/** @throws CliError `PORT_TAKEN` */
export async function requireDnsPort(address: string, userOf: PortUser): Promise<void> {
  const user = await userOf(address, DNS_PORT);
  if (user === undefined) return;
  throw new CliError('PORT_TAKEN', `DNS port ${DNS_PORT} on ${address} is in use by ${user}`, {
    advice: 'Free the port, choose another address with --bind ADDRESS, or remove ROLLCALL_ACME_DNS.',
  });
}

/** All ports must be free, and different. */
async function requireFree(ports: Published, userOf: PortUser): Promise<void> {
  const { bind, http, https, stats, tcp = {} } = ports;
  const wanted: [option: string, address: string, port: number][] = [
    ['--http', bind, http],
    ...(https === undefined ? [] : [['--https-port', bind, https] as [string, string, number]]),
    ['--stats', statsAddress(ports), stats],
    ...Object.values(tcp).map((port): [string, string, number] => ['--publish', bind, port]),
  ];
  const options = new Map<number, string>();
  for (const [option, address, port] of wanted) {
    const other = options.get(port);
    if (other) throw new CliError('USAGE', `${other} and ${option} are both ${port}; choose different ports`);
    options.set(port, option);
    const user = await userOf(address, port);
    if (user === undefined) continue;
    // The first balancer publishes a TCP route under the same port number.
    const advice =
      option === '--publish'
        ? 'Free the port, or choose another one with --route tcp:PORT and --publish PORT.'
        : `Choose another port with ${option} PORT.`;
    throw new CliError('PORT_TAKEN', `port ${port} on ${address} is in use by ${user}`, { advice });
  }
}

/**
 * Keeps a balancer's current ports if they are free, and otherwise takes the next ones after the previous balancer's.
 */
async function portsAfter(
  before: Published,
  current: Published | undefined,
  free: FreePorts,
): Promise<Published> {
  const { bind, http, https, stats, statsBind } = before;
  const statsAt = statsAddress(before);
  const isThere = current && current.bind === bind && statsAddress(current) === statsAt;
  const kept =
    isThere && (await free.has(bind, current.http)) && (await free.has(statsAt, current.stats))
      ? current
      : undefined;
  const web = {
    bind,
    http: await free.take(bind, http, kept?.http),
    ...(https !== undefined && { https: await free.take(bind, https, kept?.https) }),
    stats: await free.take(statsAt, stats, kept?.stats),
    ...(statsBind !== undefined && { statsBind }),
  };
  if (!before.tcp) return web;
  const tcp: Record<string, number> = {};
  for (const [port, hostPort] of Object.entries(before.tcp)) {
    tcp[port] = await free.take(bind, hostPort, kept?.tcp?.[port]);
  }
  return { ...web, tcp };
}

/** Ports that neither a program nor another balancer has. */
class FreePorts {
  readonly #userOf: PortUser;
  readonly #taken: Set<number>;

  constructor(userOf: PortUser, taken: readonly number[]) {
    this.#userOf = userOf;
    this.#taken = new Set(taken);
  }

  async has(address: string, port: number): Promise<boolean> {
    return !this.#taken.has(port) && (await this.#userOf(address, port)) === undefined;
  }

  /** Takes the preferred port if it is free, else the next free one after another. */
  async take(address: string, after: number, preferred?: number): Promise<number> {
    const isFree = preferred !== undefined && (await this.has(address, preferred));
    const port = isFree ? preferred : await this.#next(address, after);
    this.#taken.add(port);
    return port;
  }

  async #next(address: string, after: number): Promise<number> {
    for (let port = after + 1; port <= HIGHEST_PORT; port += 1) {
      if (await this.has(address, port)) return port;
    }
    throw new CliError('PORT_TAKEN', `no port above ${after} is free on ${address}`, {
      advice: 'Choose lower ports with --http and --stats.',
    });
  }
}
