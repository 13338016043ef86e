/** Recognizes what a service is for, and whether nodes would behave like its container under Compose. */
import { DATA_STORE, SQL_SERVER } from '@rollcall/deploy/internal';
import { nameProblem } from '../file/compile-service.ts';
import { ADMIN_TOOL, DATA_PORT, ONE_OFF, OWN_INIT, PROXY, SCHEDULER, TLS_PORT, WORKER } from './known.ts';
import type { Service } from './services.ts';

/** These keys concern one particular container, or conflict with Rollcall's runtime. */
const PLAIN_KEYS = [
  'network_mode',
  'pid',
  'uts',
  'ipc',
  'mac_address',
  'post_start',
  'pre_stop',
  'runtime',
  'devices',
  'volumes_from',
];

/** Completes "it stays a plain container, because …"; undefined if nothing speaks against nodes. */
export function whyPlain(service: Service, all: readonly Service[]): string | undefined {
  const { name, baseImage, mappings } = service;
  const key = PLAIN_KEYS.find((each) => service[each] && service[each] !== 'bridge');
  const user = all.find((each) => each.isEnabled && sharedContainers(each).includes(name));
  const onHost = all.find((each) => each.isEnabled && each['network_mode'] === 'host' && isProxy(each));
  if (key) return `it has ${key}`;
  if (/ipv[46]_address/.test(JSON.stringify(service['networks'] ?? ''))) return 'it has a static address';
  if (user) return `${user.name} shares its container`;
  if (onHost && mappings.length > 0) return `${onHost.name} reaches it through its published port`;
  if (OWN_INIT.test(baseImage) && !service['entrypoint']) return 'its image must run as PID 1';
  return nameProblem(name, true) && 'a node cannot have its name';
}

function sharedContainers({ network_mode, pid, ipc, volumes_from }: Service): unknown[] {
  const namespaces = [network_mode, pid, ipc].map((each) => /^service:(.+)/.exec(String(each))?.[1]);
  return [...namespaces, ...[volumes_from ?? []].flat().map((each) => String(each).split(':')[0])];
}

/** Whether it is enabled, and neither a job, a data store nor an admin tool. */
export function isApp(service: Service, all: readonly Service[]): boolean {
  const { name, baseImage, mappings, exposed, commandLine } = service;
  const ports = [...mappings, ...exposed];
  const isDataStore =
    [baseImage, name].some((each) => DATA_STORE.test(each)) ||
    /^(db|database)$/.test(name) ||
    (ports.length > 0 && ports.every(({ target }) => DATA_PORT.test(target)));
  const isAdminTool = ADMIN_TOOL.test(`${name} ${baseImage}`) || /\bflower\b/.test(commandLine);
  return service.isEnabled && !isJob(service, all) && !isDataStore && !isAdminTool;
}

export function isJob({ name }: Service, all: readonly Service[]): boolean {
  return all.some(({ depends_on }) => depends_on?.[name]?.condition === 'service_completed_successfully');
}

export function isProxy({ baseImage }: Service): boolean {
  return PROXY.test(baseImage);
}

/** Why a service must receive its clients' connections itself, rather than as HTTP from a balancer. */
export function whyInFront(service: Service): string | undefined {
  const { mappings, mounts, network_mode: mode, configuration } = service;
  const hasTls = mappings.some(({ target, published }) => TLS_PORT.test(target) || published === '443');
  if (hasTls) return 'it terminates TLS';
  if (!isProxy(service)) return undefined;
  if (mode === 'host') return "it listens on the host's network";
  const discovers = /docker\.sock|providers\.docker/i.test(
    `${mounts.map(({ source }) => source)} ${configuration}`,
  );
  return discovers && mappings.length > 0 ? 'it finds its backends through Docker' : undefined;
}

/** Such a proxy sends requests straight to each container, whether it is ready, draining or neither. */
export function isDiscovered({ labels, environment }: Service): boolean {
  return /(^|,)(traefik\.(?!enable=false)|caddy[=._]|VIRTUAL_HOST=[^,])/.test(`${labels},${environment}`);
}

export function isScheduler(service: Service): boolean {
  return SCHEDULER.test(purpose(service)) || /celery .* -[A-Z]?B\b/.test(purpose(service));
}

export function isWorker(service: Service): boolean {
  const { name, commandLine, restart } = service;
  // A node's app restarts whenever it exits.
  if (ONE_OFF.test(commandLine.split(/&&|;/).at(-1) ?? '')) return false;
  const trustedName = restart === 'no' ? '' : name;
  // Web servers have options such as --workers.
  const words = purpose({ ...service, name: trustedName }).replace(/\s-\S+|uvicorn[._]worker\S+/g, '');
  return /^(jobs|queue)$/.test(trustedName) || WORKER.test(words);
}

function purpose({ name, commandLine, dockerfile, environment }: Service): string {
  const role = /(?<=(?:^|,)(?:CONTAINER|APP)_(?:ROLE|MODE)=)\w+/.exec(String(environment));
  return [name, role, commandLine || dockerfile?.command].join(' ');
}

export function isDependency({ name }: Service, of: readonly Service[]): boolean {
  return of.some(({ depends_on = {} }) => Object.hasOwn(depends_on, name));
}

/** Whether an SQL server is in the file, or in a service's variables. */
export function hasDatabaseServer({ variables }: Service, all: readonly Service[]): boolean {
  return (
    all.some(({ isEnabled, baseImage }) => isEnabled && SQL_SERVER.test(baseImage)) ||
    /^(?!file|sqlite)[\w+]+:\/\//.test(variables['DATABASE_URL'] ?? '')
  );
}
