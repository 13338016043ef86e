/** Decides which services of a Compose file run as nodes, and their ports and routes. */

import { CliError, DEFAULT_SERVICE, didYouMean, NO_PORT } from '@rollcall/deploy';
import { DEFAULT_ROUTE } from '@rollcall/membership';
import type { ComposeService } from './compose-services.ts';
import type { DockerfileFacts } from './dockerfile.ts';
import { isPublic, type PortMapping } from './port-mapping.ts';

/** Two containers of these must never run side by side, even if the project builds its own image of them. */
const DATA_STORE =
  /(^|\/)(postgres|postgresql|postgis|pgvector|timescaledb|mysql|mysql-server|mariadb|mongo|mongodb|redis|redismod|redis-stack|valkey|memcached|rabbitmq|elasticsearch|opensearch|mssql\/server|azure-sql-edge|minio|clickhouse-server|kafka|redpanda|zookeeper)([:@]|$)/;
/** These give access to data or to the host, often without a password, so they only get a route with --service. */
const ADMIN_TOOL =
  /(^|[/_-])(adminer|phpmyadmin|pgadmin4?|pgweb|cloudbeaver|mongo-express|redis-commander|redisinsight|kibana|logstash|kafka-ui|kafdrop|flower|mailhog|mailpit|mailcatcher|maildev|smtp4dev|portainer|dozzle|cadvisor|prometheus|jaegertracing|localstack|selenium)([/:@_-]|$)/;
const PROXY = /(^|\/)(nginx|nginx-unprivileged|openresty|caddy|httpd|haproxy|varnish|envoy)([:@]|$)/;
const WEB_PORTS = ['80', '443'];

export interface Service extends ComposeService {
  readonly name: string;
  /** It has no profiles, or one that is in COMPOSE_PROFILES. */
  readonly isEnabled: boolean;
  /** The entries of `ports` in all files. */
  readonly mappings: readonly PortMapping[];
  /** The entries of `expose`. */
  readonly exposed: readonly PortMapping[];
  readonly dockerfile: DockerfileFacts | undefined;
}

/** What the command line specifies about the service that receives the site's requests. */
export interface MainService {
  readonly service: string | undefined;
  readonly route: string | undefined;
  readonly port: string | undefined;
}

/** The keys to set under a service's `x-rollcall`. */
export interface NodeChoice {
  readonly name: string;
  readonly route: string | undefined;
  readonly port: string | undefined;
}

/**
 * The main service and other built ones become nodes. Data stores, jobs and other ready-made images stay plain
 * containers. In a file that already has nodes, only the main service changes, and only as far as it is specified.
 *
 * @param isForServer every route is public there, so only the main service gets one
 * @returns the main service first
 * @throws CliError `USAGE` if there is no main service
 */
export function chooseNodes(
  services: readonly Service[],
  given: MainService,
  isForServer: boolean,
): [NodeChoice, ...NodeChoice[]] {
  const nodes = services.filter((each) => each['x-rollcall']);
  const candidates = nodes.length > 0 ? nodes : services.filter((each) => mayBeNode(each, services));
  const main =
    given.service === undefined
      ? guessMain(candidates, services, isForServer)
      : named(given.service, services);
  if (main['x-rollcall']) return [{ name: main.name, route: given.route, port: given.port }];
  const port = given.port ?? knownPort(main);
  const others = nodes.length > 0 ? [] : candidates.filter((each) => each !== main && each.build);
  const portRoute = (service: Service) => (isForServer ? undefined : tcpRoute(service));
  const defaultRoute = nodes.some((each) => each['x-rollcall']?.route) ? portRoute(main) : DEFAULT_ROUTE;
  return [
    { name: main.name, route: port === NO_PORT ? undefined : (given.route ?? defaultRoute), port },
    ...others.flatMap((each) => {
      const port = isWorker(each, services) ? NO_PORT : knownPort(each);
      // A node with a wrong port never becomes ready, while a plain container works without one.
      return port === undefined ? [] : [{ name: each.name, route: portRoute(each), port }];
    }),
  ];
}

function named(name: string, services: readonly Service[]): Service {
  const found = services.find((each) => each.name === name);
  if (found) return found;
  const names = services.map((each) => each.name);
  throw new CliError('USAGE', `the Compose file has no service "${name}"${didYouMean(name, names)}`, {
    advice: `Services: ${names.join(', ')}.`,
  });
}

export function mayBeNode(service: Service, all: readonly Service[]): boolean {
  const { name, isEnabled } = service;
  const isJob = all.some(
    ({ depends_on }) => depends_on?.[name]?.condition === 'service_completed_successfully',
  );
  const isDataStore = DATA_STORE.test(baseImage(service));
  return !isJob && !isDataStore && isEnabled;
}

function baseImage({ dockerfile, image = '' }: Service): string {
  return dockerfile?.baseImage ?? image;
}

function guessMain(candidates: readonly Service[], all: readonly Service[], isForServer: boolean): Service {
  const isAdminTool = (each: Service) => ADMIN_TOOL.test(each.name) || ADMIN_TOOL.test(baseImage(each));
  const apps = all.filter((each) => each['x-rollcall']?.route || !isAdminTool(each));
  const isPublished = (each: Service) => mainMapping(each) !== undefined;
  const isOpen = (each: Service) => isPublished(each) && restrictedAddress(each) === undefined;
  const hasWebPort = (each: Service) => WEB_PORTS.includes(mainMapping(each)?.published ?? '');
  const isProxy = (each: Service) => PROXY.test(baseImage(each)) && isPublished(each);
  const isInFront = (each: Service) => !isDependency(each, apps);
  const criteria: ((service: Service) => unknown)[] = [
    (each) => each['x-rollcall']?.route && !each['x-rollcall'].route.startsWith('tcp:'),
    (each) => hasWebPort(each) && isOpen(each),
    (each) => isProxy(each) && apps.some((app) => candidates.includes(app) && isDependency(app, [each])),
    (each) => isProxy(each) && isOpen(each) && isInFront(each),
    (each) => each.build && isOpen(each) && isInFront(each),
    (each) => each.build && isOpen(each),
    (each) => hasWebPort(each) && (each.build || isProxy(each)),
    (each) => each.build && isPublished(each) && isInFront(each),
    (each) => each.build && isPublished(each),
    (each) => each.name === DEFAULT_SERVICE,
    (each) => each.build && knownPort(each) && isInFront(each),
    (each) => isPublished(each) && isInFront(each),
    (each) => each.build ?? each['x-rollcall'],
    isPublished,
  ];
  const eligible = candidates
    .filter((each) => apps.includes(each) || (each['x-rollcall'] && candidates.length === 1))
    .sort((one, other) => Number(isOpen(other)) - Number(isOpen(one)));
  const [main] = criteria.flatMap((criterion) => eligible.filter(criterion));
  const rival = eligible.find(isOpen);
  if (isForServer && main && restrictedAddress(main) && rival) {
    throw new CliError(
      'USAGE',
      `${main.name} looks like the web app, but is published only on ${restrictedAddress(main)}, unlike ${rival.name}`,
      {
        advice: `Choose the one that becomes public: --service ${main.name} or --service ${rival.name}.`,
      },
    );
  }
  if (main) return main;
  throw new CliError('USAGE', 'no service in the Compose file looks like a web app', {
    advice: `Choose one with --service: ${all.map(({ name }) => name).join(', ')}.`,
  });
}

function isDependency({ name }: Service, all: readonly Service[]): boolean {
  return all.some(({ depends_on = {} }) => Object.hasOwn(depends_on, name));
}

/** A worker often shares the web app's image, so with its own command the image's EXPOSE means nothing. */
function isWorker(service: Service, all: readonly Service[]): boolean {
  if (mainMapping(service) || service.expose?.length) return false;
  const sharesImage = all.some(
    (each) => each !== service && JSON.stringify(each.build) === JSON.stringify(service.build),
  );
  if (sharesImage && service['command'] !== undefined) return true;
  return service.dockerfile?.ports.length === 0 && !isDependency(service, all);
}

function knownPort(service: Service): string | undefined {
  const declared = mainMapping(service) ?? service.exposed.find(isTcp);
  return declared?.written.target.replace(/^(\d+)-\d+$/, '$1') ?? service.dockerfile?.ports[0]?.toString();
}

/** The balancers speak plain HTTP to a node, so port 443 is the last choice. */
function mainMapping({ mappings }: Service): PortMapping | undefined {
  const usable = mappings.filter(isTcp).sort((one, other) => rank(one) - rank(other));
  return (
    usable.find(({ published }) => published === '80') ??
    usable.find(({ target }) => target === '80') ??
    usable.find(({ target }) => target !== '443') ??
    usable[0]
  );
}

/** A range, or a port that is kept on the loopback such as a debugger's, is less likely to be the site's. */
function rank(mapping: PortMapping): number {
  return 2 * Number(mapping.target.includes('-')) + Number(!isPublic(mapping));
}

function isTcp({ protocol }: PortMapping): boolean {
  return /^(tcp)?$/i.test(protocol);
}

/** Keeps a service reachable at its port on the host. A port on one address, such as the loopback, must not become public. */
export function tcpRoute(service: Service): string | undefined {
  const { published = '', written } = mainMapping(service) ?? {};
  const isOpen = /^[^-]+$/.test(published) && restrictedAddress(service) === undefined;
  return isOpen && !WEB_PORTS.includes(published) ? `tcp:${written?.published}` : undefined;
}

/** The one address, such as the loopback, on which a service's main port is published. */
export function restrictedAddress(service: Service): string | undefined {
  const { address = '', written } = mainMapping(service) ?? {};
  return ['', '0.0.0.0', '::', '[::]'].includes(address) ? undefined : written?.address;
}
