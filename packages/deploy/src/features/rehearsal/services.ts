/** Decides what runs in the copy of an app. */

import { INTERNAL_ROUTE } from '@rollcall/membership';
import { DATA_STORE } from '../../model/data-stores.ts';
import { serviceEndpoints } from '../../model/endpoints.ts';
import { entrypointOf, exposedPorts, type ImageConfig, variablesOf } from '../../model/image-config.ts';
import { hasSchedule } from '../../model/schedule.ts';
import { NO_PORT } from '../../model/service-variables.ts';
import { allDependencies } from '../../plan/changes.ts';
import type { Workload } from '../../state/workload.ts';
import { namesHost } from '../restore/writers.ts';

/** The default ports of @rollcall/webapp-handler and @rollcall/app-handler. */
const DEFAULT_PORTS = { layered: 3000, other: 8080 };

const DATABASE_URL =
  /^(?:jdbc:)?(?:postg|mysql|mariadb|trilogy|mongodb|libsql|sqlserver|ecto)[\w+]*:\/\/(?:.*@)?([\w.-]+)(?:[:/?]|$)/;
const DATABASE_HOST = /(^|_)(DB|DATABASE|PG|POSTGRES|POSTGRESQL|POSTGRESDB|MYSQL|MARIADB)_*HOST(NAME)?$/;

export interface CopiedService extends Workload {
  readonly imageId: string;
  readonly config: ImageConfig;
}

/** Each list is in the order of its start. Workers and scheduled jobs only appear for their migrations. */
export interface CopiedRelease {
  /** Databases, caches and queues, which both releases share. */
  readonly backing: readonly CopiedService[];
  readonly migrations: readonly CopiedService[];
  /** Nodes with a port, and the plain containers that they need. */
  readonly servers: readonly CopiedService[];
}

/** @param dumped the services that are backed up as databases */
export function copiedRelease(services: readonly CopiedService[], dumped: readonly string[]): CopiedRelease {
  // A proxy resolves the names of its upstreams when it starts, even without `depends_on`.
  const isPublic = ({ spec }: Workload) =>
    Number(spec.routes?.some((each) => each !== INTERNAL_ROUTE) ?? false);
  const order = services
    .toSorted((a, b) => isPublic(a) - isPublic(b))
    .flatMap((each) => [...allDependencies(each, services), each]);
  const sorted = services.toSorted((a, b) => order.indexOf(a) - order.indexOf(b));
  const isStore = ({ service, spec }: Workload) => dumped.includes(service) || DATA_STORE.test(spec.image);
  const lasting = sorted.filter(({ spec }) => !spec.isJob && !hasSchedule(spec));
  const migrations = sorted.filter(({ spec }) => spec.isJob || spec.beforeDeploy);
  const needed = new Set([
    ...migrations,
    ...lasting.filter((each) => each.role === 'backend' && servesApp(each)),
  ]);
  const calls = (caller: CopiedService, callee: CopiedService) =>
    namesOf(callee).some((name) => namesHost(caller.spec, name)) ||
    (allDependencies(caller, services).includes(callee) &&
      callee.imageId !== caller.imageId &&
      portsOf(callee).length > 0);
  // The loop also visits those that it adds.
  for (const caller of needed)
    for (const each of lasting) if (each.role === 'plain' && calls(caller, each)) needed.add(each);
  // With its own entrypoint, a database's image usually runs a client.
  const isServing = (each: CopiedService) =>
    dumped.includes(each.service) || needed.has(each) || each.spec.entrypoint === undefined;
  return {
    backing: lasting.filter((each) => isStore(each) && isServing(each)),
    migrations,
    servers: lasting.filter(
      (each) => !isStore(each) && needed.has(each) && (each.role === 'plain' || servesApp(each)),
    ),
  };
}

export const environmentOf = ({ config, spec }: CopiedService) => ({ ...variablesOf(config), ...spec.env });

/** Whether its image has an init of its own, as Rollcall's layered images and those with s6-overlay do. */
export const hasInit = ({ config }: CopiedService) => entrypointOf(config).join() === '/init';

/** A layered image without a command serves files, or the demo. */
function servesApp(service: CopiedService): boolean {
  const { ROLLCALL_PORT: port, ROLLCALL_COMMAND: line } = environmentOf(service);
  return (
    port !== NO_PORT &&
    Boolean(!hasInit(service) || line || service.spec.command || service.config.Cmd?.length)
  );
}

export function portsOf(service: CopiedService): number[] {
  const exposed = exposedPorts(service.config);
  if (service.role === 'plain') return exposed;
  const usual = hasInit(service) ? DEFAULT_PORTS.layered : (exposed[0] ?? DEFAULT_PORTS.other);
  return [Number(environmentOf(service)['ROLLCALL_PORT']) || usual];
}

/** The whole command line of a service. A node's app starts as it would under s6. */
export function serviceCommand(service: CopiedService): string[] {
  const {
    role,
    config,
    spec: { entrypoint, command },
  } = service;
  if (role === 'backend')
    return `/opt/rollcall/bin/in-container -d . -v ROLLCALL_COMMAND -f /opt/rollcall/app/command -p ROLLCALL_PORT=${portsOf(service)}`.split(
      ' ',
    );
  if (entrypoint === undefined) return [...entrypointOf(config), ...(command ?? config.Cmd ?? [])];
  return [...entrypointOf({ Entrypoint: entrypoint }), ...(command ?? [])];
}

/** Its host names in all its networks. */
export function namesOf({ service, spec }: Workload): string[] {
  return [...new Set([service, ...serviceEndpoints(spec, '').flatMap(({ aliases = [] }) => aliases)])];
}

/** Describes the variables that lead to a database outside the app, without their credentials. */
export function outsideDatabases({ servers, migrations }: CopiedRelease, all: readonly Workload[]): string[] {
  const own = ['localhost', '127.0.0.1', ...all.flatMap(namesOf)];
  return [...new Set([...servers, ...migrations])].flatMap(({ service, spec }) =>
    Object.entries(spec.env).flatMap(([name, value]) => {
      const host = (DATABASE_HOST.test(name) ? /^([\w.-]+)(:\d+)?$/ : DATABASE_URL).exec(value)?.[1];
      return host && !own.includes(host)
        ? `${service} uses a database at ${host} (${name}), which the copy cannot reach`
        : [];
    }),
  );
}
