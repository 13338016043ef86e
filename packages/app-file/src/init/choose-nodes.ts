/** Decides which services of a Compose file run as nodes, and their ports and routes. */

import { CliError, NO_PORT } from '@rollcall/deploy';
import { DEFAULT_ROUTE } from '@rollcall/membership';
import { isDebugPort, ONE_OFF } from './known.ts';
import { guessMain, hasHttpRoute, namedService } from './main-service.ts';
import {
  isApp,
  isDependency,
  isDiscovered,
  isProxy,
  isScheduler,
  isWorker,
  whyInFront,
  whyPlain,
} from './service-kind.ts';
import {
  calledPorts,
  isTcp,
  knownPort,
  mainMapping,
  mayBeHttp,
  ownPort,
  restrictedAddress,
  servesImagePort,
  tcpRoute,
} from './service-port.ts';
import type { Service } from './services.ts';

export const UNKNOWN_PORT = 'its port is unknown';

/** What the command line specifies about the service that receives the site's requests. */
export interface MainService {
  readonly service: string | undefined;
  readonly route: string | undefined;
  readonly port: string | undefined;
}

/** The keys to set under a service's `x-rollcall`. */
export interface NodeChoice {
  readonly service: Service;
  readonly route: string | undefined;
  readonly port: string | undefined;
}

export interface Choices {
  readonly main: Service | undefined;
  /** The plain container that clients reach directly, at its own ports. */
  readonly front: Service | undefined;
  readonly nodes: readonly NodeChoice[];
  /** Why the services that one would expect to become nodes stay plain containers. */
  readonly reasons: ReadonlyMap<Service, string>;
}

/**
 * The main service, the servers behind a proxy, and what the project builds become nodes. Whatever is in doubt stays a
 * plain container, which behaves as under Compose. In a file that already has nodes, only the main service changes, and
 * only as far as it is specified.
 *
 * @param isForServer every route is public there, so only the main service gets one
 * @throws CliError `USAGE` if only the user can choose the main service
 */
export function chooseNodes(all: readonly Service[], given: MainService, isForServer: boolean): Choices {
  const apps = all.filter((each) => (each.isNode && each.isEnabled) || isApp(each, all));
  const { main, front, reason } = chooseMain(apps, all, given, isForServer);
  const reasons = new Map(front && reason ? [[front, reason]] : []);
  const nodes: NodeChoice[] = [];
  // An empty route records that the service's `ports` are only for Compose.
  const portRoute = (service: Service) =>
    (isForServer ? undefined : tcpRoute(service)) ?? (service.mappings.length > 0 ? '' : undefined);
  if (main?.isNode) nodes.push({ ...given, service: main });
  else if (main) {
    const port = given.port ?? knownPort(main, all);
    const route =
      given.route ?? (front?.mappings.length || apps.some(hasHttpRoute) ? portRoute(main) : DEFAULT_ROUTE);
    nodes.push({ service: main, route: port === NO_PORT ? undefined : route, port });
  }
  const isFirstRun = !all.some(({ isNode }) => isNode);
  for (const service of isFirstRun ? apps : []) {
    const isWanted = service.build || ownPort(service) || isProxied(service, all);
    if (
      !isWanted ||
      service === main ||
      service === front ||
      service['x-rollcall'] ||
      ONE_OFF.test(service.name)
    )
      continue;
    const port = servesNothing(service, all) ? NO_PORT : knownPort(service, all);
    const why =
      (ownPort(service) ? undefined : whyNotBehind(service, all)) ??
      (port === undefined && !servesImagePort(service, all) ? UNKNOWN_PORT : undefined);
    if (why) reasons.set(service, why);
    else nodes.push({ service, route: port === NO_PORT ? undefined : portRoute(service), port });
  }
  return { main, front, nodes, reasons };
}

function chooseMain(
  apps: readonly Service[],
  all: readonly Service[],
  given: MainService,
  isForServer: boolean,
): { main?: Service | undefined; front?: Service; reason?: string } {
  const named = given.service === undefined ? undefined : namedService(given.service, all);
  const nodes = apps.filter(({ isNode }) => isNode);
  const isWanted = (given.route ?? given.port) !== undefined;
  const guess = guessMain(apps, isForServer && !named && nodes.length === 0);
  if (guess && guess !== named && !guess.isNode) {
    const reason = named ? whyInFront(guess) : whyUnrouted(guess, all, given);
    const isReplaced = named ? given.route !== undefined : nodes.length > 0 && reason === UNKNOWN_PORT;
    if (reason && !isReplaced) return { main: named, front: guess, reason };
  }
  const main = named ?? (nodes.length > 0 ? guessMain(nodes, false) : guess);
  if (main || !isWanted) return { main };
  // Some vendors leave `ports` to an override file.
  const [only, other] = apps.filter((each) => !isWorker(each) && !isScheduler(each) && !whyPlain(each, all));
  if (only && !other) return { main: only };
  throw new CliError('USAGE', 'no service in the Compose file looks like a web app', {
    advice: `Choose one with --service: ${all.map(({ name }) => name).join(', ')}.`,
  });
}

/** Why the main service does not get the route. A route or a port on the command line settles mere doubts. */
function whyUnrouted(
  service: Service,
  all: readonly Service[],
  { route, port }: MainService,
): string | undefined {
  const isWanted = (route ?? port) !== undefined;
  const { mappings, build } = service;
  const hasPort443 = mappings.some(({ published }) => published === '443');
  const inFront = isProxy(service) || hasPort443 || !(isWanted || build) ? whyInFront(service) : undefined;
  const certain = inFront ?? (service['x-rollcall'] ? 'it has x-rollcall.plain' : whyPlain(service, all));
  if (certain || port !== undefined || /^(tcp|tls|sni):/.test(route ?? '')) return certain;
  if (mappings.length === 0 && isWanted) return undefined;
  if (mappings.length === 0)
    return whyNotBehind(service, all) ?? (knownPort(service, all) ? undefined : UNKNOWN_PORT);
  const main = mainMapping(service);
  if (!main || !mayBeHttp(main, service)) return 'it does not seem to serve HTTP';
  // The further ports of the project's own code are usually for development.
  const hasMore =
    !build && mappings.some(({ target }) => target !== main.target && !isDebugPort(target, service));
  return hasMore && !isWanted ? 'it publishes several ports, and a route leads to one' : undefined;
}

/** Why a service does not run behind the balancers. */
export function whyNotBehind(service: Service, all: readonly Service[]): string | undefined {
  const declared = [...service.mappings, ...service.exposed];
  const ports = [
    ...declared.map(({ target }) => target),
    ...(service.dockerfile?.ports.map(String) ?? []),
    knownPort(service, all),
  ];
  // A deploy finds the ports in variables by itself, but not those in a proxy's files.
  const undeclared = calledPorts(service, all.filter(isProxy)).find((port) => !ports.includes(port));
  if (isScheduler(service)) return 'a scheduler must not run twice during a deploy';
  if (isDiscovered(service))
    return 'a proxy finds its containers through Docker, and would bypass the balancer';
  const address = restrictedAddress(service);
  const isInternal =
    isDependency(service, all) || calledPorts(service, all).length > 0 || servesNothing(service, all);
  if (address && !isInternal) return `a node would not publish its port on ${address}`;
  if (!declared.every(isTcp)) return 'it uses UDP';
  return undeclared ? `it is called on port ${undeclared}, which it does not expose` : whyPlain(service, all);
}

function isProxied(service: Service, all: readonly Service[]): boolean {
  // Some vendors run nginx from their app's image.
  const proxies = all.filter((each) => isProxy(each) || each.commandLine.includes('nginx'));
  const isNamed = proxies.some(({ configuration }) => configuration.includes(`//${service.name}`));
  // The order of their start only counts if the proxy's configuration is unknown.
  const isUnknown = all.every((each) => !isApp(each, all) || calledPorts(each, proxies).length === 0);
  return (
    calledPorts(service, proxies).length > 0 ||
    (isDependency(service, proxies) && (isNamed || isUnknown) && !isWorker(service))
  );
}

/** A worker has no name that others could call. */
function servesNothing(service: Service, all: readonly Service[]): boolean {
  const { mappings, exposed, commandLine, dockerfile } = service;
  const isCalled = calledPorts(service, all).length > 0 || isDependency(service, all.filter(isProxy));
  // With its own command, it may have inherited `expose` from the web app.
  const isExposed = commandLine
    ? exposed.length > 0 && !isWorker({ ...service, name: '' })
    : exposed.length > 0 || (dockerfile?.ports.length && knownPort(service, all));
  return (
    isWorker(service) &&
    !isCalled &&
    !isExposed &&
    mappings.every(({ target }) => isDebugPort(target, service))
  );
}
