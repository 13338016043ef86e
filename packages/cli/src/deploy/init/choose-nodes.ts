/** Decides which services of a Compose file run as nodes, and their ports and routes. */
import { DEFAULT_ROUTE } from '@rollcall/membership';
import { didYouMean } from '../../model/closest.ts';
import { CliError } from '../../model/errors.ts';
import { DEFAULT_SERVICE, NO_PORT } from '../../model/service-variables.ts';
import type { ComposeService, PortMapping } from './compose-services.ts';
import type { DockerfileFacts } from './dockerfile.ts';

/** Two containers of these must never run side by side, even if the project builds its own image of them. */
const DATA_STORE =
  /(^|\/)(postgres|postgresql|postgis|pgvector|timescaledb|mysql|mysql-server|mariadb|mongo|mongodb|redis|redismod|redis-stack|valkey|memcached|rabbitmq|elasticsearch|opensearch|mssql\/server|azure-sql-edge|minio|clickhouse-server|kafka|redpanda|zookeeper)([:@]|$)/;
const WEB_PORTS = ['80', '443'];

export interface Service extends ComposeService {
  readonly name: string;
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
 * @returns the main service first
 * @throws CliError `USAGE` if there is no main service
 */
export function chooseNodes(services: readonly Service[], given: MainService): [NodeChoice, ...NodeChoice[]] {
  const nodes = services.filter((each) => each['x-rollcall']);
  const candidates = nodes.length > 0 ? nodes : services.filter((each) => mayBeNode(each, services));
  const main = given.service === undefined ? guessMain(candidates, services) : named(given.service, services);
  if (main['x-rollcall']) return [{ name: main.name, route: given.route, port: given.port }];
  const port = given.port ?? knownPort(main);
  const others = nodes.length > 0 ? [] : candidates.filter((each) => each !== main && each.build);
  const defaultRoute = nodes.some((each) => each['x-rollcall']?.route) ? tcpRoute(main) : DEFAULT_ROUTE;
  return [
    { name: main.name, route: port === NO_PORT ? undefined : (given.route ?? defaultRoute), port },
    ...others.flatMap((each) => {
      const port = isWorker(each, services) ? NO_PORT : knownPort(each);
      // A node with a wrong port never becomes ready, while a plain container works without one.
      return port === undefined ? [] : [{ name: each.name, route: tcpRoute(each), port }];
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
  const { name, image = '', dockerfile, profiles = [] } = service;
  const isJob = all.some(
    ({ depends_on }) => depends_on?.[name]?.condition === 'service_completed_successfully',
  );
  const isDataStore = DATA_STORE.test(dockerfile?.baseImage ?? image);
  return !isJob && !isDataStore && profiles.length === 0;
}

function guessMain(candidates: readonly Service[], all: readonly Service[]): Service {
  const isPublished = (each: Service) => mainMapping(each) !== undefined;
  const criteria: ((service: Service) => unknown)[] = [
    (each) => each['x-rollcall']?.route?.startsWith('tcp:') === false,
    (each) => WEB_PORTS.includes(mainMapping(each)?.published ?? ''),
    (each) => each.build && isPublished(each) && !isDependency(each, all),
    (each) => each.build && isPublished(each),
    (each) => each.name === DEFAULT_SERVICE,
    (each) => isPublished(each) && !isDependency(each, all),
    isPublished,
    (each) => each.build ?? each['x-rollcall'],
  ];
  const [main] = criteria.flatMap((criterion) => candidates.filter(criterion));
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
  const declared = mainMapping(service) ?? service.expose?.find(isSingleTcpPort);
  return declared?.target ?? service.dockerfile?.ports[0]?.toString();
}

/** The balancers speak plain HTTP to a node, so port 443 is the last choice. */
function mainMapping({ ports = [] }: ComposeService): PortMapping | undefined {
  const usable = ports.filter(isSingleTcpPort);
  return (
    usable.find(({ published }) => published === '80') ??
    usable.find(({ target }) => target === '80') ??
    usable.find(({ target }) => target !== '443') ??
    usable[0]
  );
}

function isSingleTcpPort({ target, protocol = 'tcp' }: PortMapping): boolean {
  return protocol === 'tcp' && /^(\d+|\$.+)$/.test(target);
}

/** Keeps a service reachable at its port on the host. A port on one address, such as the loopback, must not become public. */
function tcpRoute(service: Service): string | undefined {
  const { published = '' } = mainMapping(service) ?? {};
  const isPublic = /^(\d+|\$.+)$/.test(published) && restrictedAddress(service) === undefined;
  return isPublic && !WEB_PORTS.includes(published) ? `tcp:${published}` : undefined;
}

/** The one address, such as the loopback, on which a service's main port is published. */
export function restrictedAddress(service: ComposeService): string | undefined {
  const address = mainMapping(service)?.host_ip ?? '';
  return ['', '0.0.0.0', '::', '[::]'].includes(address) ? undefined : address;
}
