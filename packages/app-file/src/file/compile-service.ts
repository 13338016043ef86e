/** Compiles one service of a Compose project. */

import {
  CliError,
  closest,
  type Environment,
  graceVariables,
  jobVariables,
  MAX_NODES,
  NO_PORT,
  type RunSettings,
  serviceVariable,
} from '@rollcall/deploy';
import type * as v from 'valibot';
import type { AppService } from './app.ts';
import { extraSettings, plainSettings, runSettings } from './container-settings.ts';
import {
  containerKeys,
  EXTENSION,
  extensionOf,
  misspelledExtensions,
  runsAsNodes,
  type ServiceExtension,
  serviceExtension,
} from './extension.ts';
import {
  type CommonKeys,
  type NodeKeys,
  nodeKeys,
  type PlainKeys,
  type ProjectKeys,
  plainKeys,
} from './keys.ts';
import { type Problem, parseValidKeys } from './problems.ts';
import { resolveReferences } from './references.ts';
import { jobEnvironment } from './schedule.ts';
import { fileSources } from './secret-files.ts';
import { mappingAt } from './values.ts';

/** Records a problem with a key of the service. */
type Reject = (key: string, reason: string) => void;

/** Names that already resolve in a cluster's network. */
const RESERVED_NAME = /^(rollcall|ha\d*)$/i;

export interface CompiledService {
  /** Undefined if it has problems that prevent further checks. */
  readonly service: AppService | undefined;
  readonly problems: readonly Problem[];
}

/** @param isJob another service waits for it to complete */
export function compileService(name: string, project: ProjectKeys, isJob: boolean): CompiledService {
  const at = ['services', name];
  const { definition, problems } = resolveReferences(name, project.services ?? {});
  problems.push(...misspelledExtensions(definition, at));
  const reject: Reject = (key, reason) =>
    problems.push({ path: [...at, ...key.split('.').filter(Boolean)], reason });
  const parse = <Schema extends v.GenericSchema>(schema: Schema, value: unknown, path: readonly string[]) => {
    const result = parseValidKeys(schema, value, path);
    problems.push(...result.problems);
    return result.output;
  };
  const unfit = nameProblem(name, runsAsNodes(definition));
  if (unfit) reject('', unfit);
  const given = extensionOf(definition);
  if (!runsAsNodes(definition)) {
    const keys = parse(plainKeys, definition, at);
    // It may inherit the keys of nodes, which do not apply.
    const applying = Object.entries(mappingAt(given)).filter(([key]) =>
      closest(key.toLowerCase(), Object.keys(containerKeys)),
    );
    const own = parse(serviceExtension, Object.fromEntries(applying), [...at, EXTENSION]);
    return {
      service: keys && plainService(common(name, keys, own, project, reject), keys, isJob, reject),
      problems,
    };
  }
  if (isJob) reject(EXTENSION, 'is not allowed in a job that must complete: remove it');
  const [keys, own] = [parse(nodeKeys, definition, at), parse(serviceExtension, given, [...at, EXTENSION])];
  const base = keys && common(name, keys, own, project, reject);
  // An invalid schedule is missing from `own`, and has been reported.
  if (base && own && !problems.some(({ path }) => path.at(-1) === 'schedule'))
    checkSchedule(base, own, reject);
  return { service: base && keys && own && nodeService(base, keys, own, reject), problems };
}

/** A node announces its service in a tag, which limits the length. A plain container's name is only a DNS label. */
export function nameProblem(name: string, isNode: boolean): string | undefined {
  if (RESERVED_NAME.test(name)) return 'is reserved for Rollcall: rename the service';
  if (isNode) return serviceVariable.parse(name) === name ? undefined : `must be ${serviceVariable.allowed}`;
  return /^[a-z0-9][\w.-]{0,59}$/i.test(name)
    ? undefined
    : 'must start with a letter or a digit, and have at most 60 characters';
}

function common(
  service: string,
  keys: CommonKeys,
  own: ServiceExtension | undefined,
  project: ProjectKeys,
  reject: Reject,
): AppService {
  const { environment = {}, depends_on: dependencies = {}, pull_policy: policy } = keys;
  // A variable without a value is one that the shell does not have.
  const env = Object.fromEntries(
    Object.entries(environment).filter((entry): entry is [string, string] => entry[1] !== null),
  );
  for (const label of Object.keys(keys.labels ?? {}).filter((each) => each.startsWith('rollcall.'))) {
    reject('labels', `has ${label}, but labels that start with "rollcall." are reserved`);
  }
  const settings = checkedRunSettings(keys, project, reject);
  const { 'ready-timeout': readyTimeout, disposable = [] } = own ?? {};
  const extras = {
    ...extraSettings(keys, project),
    ...(readyTimeout && { readyTimeout }),
    ...(disposable.length > 0 && { disposable }),
  };
  return {
    service,
    role: 'plain',
    count: keys.deploy?.replicas ?? keys.scale ?? 1,
    dependsOn: Object.entries(dependencies)
      // An optional dependency is absent if its profile is not active.
      .filter(([name]) => Object.hasOwn(project.services ?? {}, name))
      .map(([name, { condition, restart }]) => ({
        service: name,
        mustBeHealthy: condition === 'service_healthy',
        // Compose adds `restart` for every link, but here a name outlives the container behind it.
        ...(restart &&
          !keys.links?.some((link) => link.split(':')[0] === name) && { restarts: true as const }),
      })),
    source: {
      service,
      image: keys.image,
      build: keys.build,
      platform: keys.platform,
      pull: policy === 'always' || policy === 'never' ? policy : 'missing',
    },
    spec: { env, service, isFromFile: true, ...settings, extras },
    settings: [],
    files: fileSources(keys, project),
  };
}

function checkedRunSettings(keys: CommonKeys, project: ProjectKeys, reject: Reject): RunSettings {
  try {
    return runSettings(keys, project);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    reject(error.message.includes('tmpfs') ? 'tmpfs' : 'cap_add', `has a conflict: ${error.message}`);
    return {};
  }
}

function plainService(base: AppService, keys: PlainKeys, isJob: boolean, reject: Reject): AppService {
  if (
    base.count > 1 &&
    (hasStaticAddress(base) || keys.ports?.some(({ published = '' }) => /^[1-9]\d*$/.test(published)))
  ) {
    reject(
      keys.scale === undefined ? 'deploy.replicas' : 'scale',
      'cannot exceed 1 with a fixed host port or address',
    );
  }
  const extras = { ...base.spec.extras, ...plainSettings(keys, isJob) };
  return { ...base, spec: { ...base.spec, ...(isJob && { isJob }), extras } };
}

export function hasStaticAddress({ spec }: AppService): boolean {
  return spec.extras?.networks?.some(({ ipv4, ipv6, mac }) => ipv4 ?? ipv6 ?? mac) ?? false;
}

function checkSchedule({ spec, count }: AppService, own: ServiceExtension, reject: Reject): void {
  for (const { name } of Object.values(jobVariables).filter((each) => each.name in spec.env))
    reject(`environment.${name}`, `is not allowed: use schedule, timezone and timeout under ${EXTENSION}`);
  if (own.schedule === undefined) {
    for (const key of (['timezone', 'timeout'] as const).filter((each) => own[each] !== undefined))
      reject(`${EXTENSION}.${key}`, 'needs a schedule: add one, or remove this key');
    return;
  }
  const serving = { route: own.route?.length, port: own.port && own.port !== NO_PORT, check: own.check };
  for (const [key] of Object.entries(serving).filter(([, isSet]) => isSet))
    reject(`${EXTENSION}.${key}`, 'is not allowed with a schedule, because a job serves no requests');
  if (count > 1) reject('', `has ${count} replicas, but a scheduled job runs once: remove them`);
}

function nodeService(base: AppService, keys: NodeKeys, own: ServiceExtension, reject: Reject): AppService {
  const { route: routes = [], 'before-deploy': beforeDeploy = [], set = [] } = own;
  const env = { ...nodeVariables(base.spec.env, keys, own), ...jobEnvironment(own, keys.stop_grace_period) };
  // A job often inherits the health check of a server, which nothing could pass between two runs.
  const { healthcheck, ...jobExtras } = base.spec.extras ?? {};
  if (env['ROLLCALL_SERVICE'] !== undefined)
    reject('environment.ROLLCALL_SERVICE', 'is not allowed: the service has its own name');
  if (env['ROLLCALL_ROUTE'] !== undefined)
    reject('environment.ROLLCALL_ROUTE', `is not allowed: use ${EXTENSION}.route`);
  if (env['ROLLCALL_PORT'] === NO_PORT && routes.length > 0 && !own.schedule)
    reject(`${EXTENSION}.route`, 'is not allowed for a worker (port: none)');
  if (env['ROLLCALL_PORT'] === NO_PORT && hasStaticAddress(base))
    reject('networks', `cannot give a worker's nodes one address: remove it, or remove ${EXTENSION}`);
  if (base.spec.command && env['ROLLCALL_COMMAND'])
    reject('command', 'cannot be combined with ROLLCALL_COMMAND: remove one');
  const { order, parallelism } = keys.deploy?.update_config ?? {};
  return {
    ...base,
    role: 'backend',
    ...(own['rehearse-paths'] && { rehearsePaths: own['rehearse-paths'] }),
    declaredPorts: [
      ...(keys.expose ?? []),
      ...(keys.ports ?? []).map(({ target, protocol = 'tcp' }) => `${target}/${protocol}`),
    ],
    spec: {
      ...base.spec,
      env,
      extras: {
        ...(own.schedule ? jobExtras : base.spec.extras),
        ...(order && { updateOrder: order }),
        // In Compose, 0 means all at once.
        ...(parallelism !== undefined && { updateParallelism: parallelism || MAX_NODES }),
      },
      ...(routes.length > 0 && { routes }),
      ...(beforeDeploy.length > 0 && { beforeDeploy }),
    },
    settings: set.map(([name, value]) => `${name}=${value}`),
  };
}

function nodeVariables(env: Environment, keys: NodeKeys, { port, check }: ServiceExtension): Environment {
  const { ports = [], stop_grace_period: graceMs } = keys;
  const expose = keys.expose ?? [
    ...new Set(ports.map(({ target, protocol = 'tcp' }) => `${target}/${protocol}`)),
  ];
  const exposed = expose.length === 1 ? /^(\d+)(?:\/tcp)?$/.exec(expose.join())?.[1] : undefined;
  const isWorker = (port ?? env['ROLLCALL_PORT']) === NO_PORT;
  return {
    ...(exposed !== undefined && { ROLLCALL_PORT: exposed }),
    ...(graceMs !== undefined && graceVariables(Math.ceil(graceMs / 1000), isWorker)),
    ...env,
    ...(port !== undefined && { ROLLCALL_PORT: port }),
    ...(check !== undefined && { ROLLCALL_CHECK: check }),
  };
}
