/** The keys under `x-rollcall`, at the top of the file and in a service. */

import {
  checkVariable,
  closest,
  mountPath,
  NO_PORT,
  namesRegistry,
  parseAddress,
  parseBind,
  routesVariable,
} from '@rollcall/deploy';
import type { SwarmSettings } from '@rollcall/drivers';
import * as v from 'valibot';
import { backupKeys } from './backup-keys.ts';
import { mountDecisions, serverDirectory } from './mount-keys.ts';
import { notifyKeys } from './notify-keys.ts';
import { previewKeys } from './preview-keys.ts';
import type { Problem } from './problems.ts';
import { scheduleKeys } from './schedule.ts';
import {
  boolean,
  integer,
  isMapping,
  mapping,
  mappingAt,
  port,
  scalar,
  text,
  texts,
  variables,
} from './values.ts';

export const EXTENSION = 'x-rollcall';

/** Returns the value of `x-rollcall` in any letter case: null if it is empty, undefined if it is absent. */
export function extensionOf(parent: unknown): unknown {
  const entries = Object.entries(mappingAt(parent));
  return entries.find(([key]) => key.toLowerCase() === EXTENSION)?.[1];
}

/** `plain` lets a service opt out of an `x-rollcall` that it inherits through an anchor or `extends`. */
export function runsAsNodes(service: unknown): boolean {
  const extension = extensionOf(service);
  const plain = Object.entries(mappingAt(extension)).find(([key]) => key.toLowerCase() === 'plain');
  return extension !== undefined && v.safeParse(boolean, plain?.[1]).output !== true;
}

/** Compose accepts any `x-` key, so a typo would silently turn a service into a plain container. */
export function misspelledExtensions(parent: unknown, at: readonly string[]): Problem[] {
  return Object.keys(mappingAt(parent))
    .filter((key) => /^x-r.{5,}/i.test(key) && key.toLowerCase() !== EXTENSION && closest(key, [EXTENSION]))
    .map((key) => ({ path: [...at, key], reason: `is unknown; did you mean ${EXTENSION}?` }));
}

/** An engine's address. `user@host` is short for SSH, and an empty value means the engine that `docker` uses. */
export const engineHost = scalar('must be an address such as ssh://deploy@example.com', (given) => {
  const value = given.trim();
  if (value === '') return value;
  if (/^(ssh|tcp|unix|npipe):\/\/\S+$/i.test(value))
    return value.replace(/^\w+/, (scheme) => scheme.toLowerCase());
  return /^([\w.-]+@)?\w[\w.-]*$/.test(value) ? `ssh://${value}` : undefined;
});

const address = scalar("must be an IP address of the engine's host, 0.0.0.0 or ::", parseAddress);
/** An empty value means the default, so that it can depend on the same variable as `host`. */
const bind = scalar("must be an IP address of the engine's host, 0.0.0.0, :: or all", (given) =>
  given.trim() === '' ? '' : parseBind(given),
);

/** Without a host, the name would be one on Docker Hub. */
const repository = scalar(
  'must be a repository without a tag, such as registry.example.com/team/shop',
  (given) => {
    const value = given.trim();
    return /^[\w.-]+(:\d+)?(\/[a-z0-9][a-z0-9._-]*)+$/.test(value) && namesRegistry(value)
      ? value
      : undefined;
  },
);

const swarmKeys = mapping(
  {
    hosts: v.pipe(
      v.custom(isMapping, 'must be a mapping of host names to addresses'),
      v.record(v.string(), engineHost),
    ),
    registry: repository,
    encrypted: boolean,
    mtu: integer(576, 9_216),
  },
  true,
);

const swarm = v.lazy((value) =>
  isMapping(value)
    ? swarmKeys
    : v.pipe(
        boolean,
        v.transform((isOn): SwarmSettings | undefined => (isOn ? {} : undefined)),
      ),
);

export const clusterExtension = mapping(
  {
    host: engineHost,
    protect: boolean,
    'env-file': text,
    directory: serverDirectory,
    mounts: mountDecisions,
    swarm,
    preview: previewKeys,
    notify: notifyKeys,
    backup: backupKeys,
    rehearse: boolean,
    https: boolean,
    http: port,
    'https-port': port,
    bind,
    stats: port,
    'stats-bind': address,
    balancers: integer(1, 20),
    'balancer-image': text,
    'balancer-env': variables,
    'balancer-volume': v.lazy((value) => (Array.isArray(value) ? texts : asList(text))),
  },
  true,
);

export type ClusterExtension = v.InferOutput<typeof clusterExtension>;

function asList(one: typeof text) {
  return v.pipe(
    one,
    v.transform((value) => [value]),
  );
}

const route = v.pipe(
  v.unknown(),
  v.check((value) => !Array.isArray(value), 'must be one string, with commas between the routes'),
  v.transform((value) => (Array.isArray(value) ? '' : value)),
  scalar(
    (value) => `is not allowed: ${routesVariable.why?.(value) ?? `it must be ${routesVariable.allowed}`}`,
    // An override file removes a route with an empty value.
    (value) => (value.trim() === '' ? [] : routesVariable.parse(value)),
  ),
);

const appPort = scalar('must be a port from 1 to 65535, or none for a worker', (given) => {
  const value = given.trim().toLowerCase();
  return value === NO_PORT || v.is(port, value) ? value.replace(/^0+/, '') : undefined;
});

const check = scalar(`must be ${checkVariable.allowed}`, (value) =>
  checkVariable.parse(value.trim()) ? value.trim() : undefined,
);

/** A command line with shell syntax needs a shell. Any other also runs in an image that has none. */
export function commandWords(line: string): string[] {
  const trimmed = line.trim();
  if (trimmed === '') return [];
  const isPlain = /^[\w./-]+(?:[ \t]+[\w./:=,@+%-]+)*$/.test(trimmed);
  // With -e, a script of several lines stops at the first one that fails.
  return isPlain ? trimmed.split(/[ \t]+/) : ['/bin/sh', '-ec', trimmed];
}

const command = v.lazy((value) =>
  Array.isArray(value) ? texts : scalar('must be a command line, or a list of words', commandWords),
);

/** YAML reads `on` and `off` as strings, but people also write `true` and `false`. */
const settingValue = v.pipe(
  v.unknown(),
  v.transform((value) => (typeof value === 'boolean' ? (value ? 'on' : 'off') : (value ?? ''))),
  scalar('must be a single line, or a list of them', (value) =>
    /[\r\n]/.test(value.trim()) ? undefined : value.trim(),
  ),
);

const settings = v.pipe(
  v.custom(isMapping, 'must be a mapping, such as { max-body: 10MB }'),
  v.record(
    v.string(),
    v.lazy((value) => (Array.isArray(value) ? v.array(settingValue) : settingValue)),
  ),
  v.transform((all) =>
    Object.entries(all).flatMap(([name, values]) => [values].flat().map((value) => [name, value] as const)),
  ),
);

const pagePath = scalar('must be a path such as /orders?page=2', (path) => /^\/\S*$/.exec(path.trim())?.[0]);

const containerPath = scalar('must be an absolute path in the container, such as /app/cache', (path) =>
  /^\/[^*]*$/.test(path.trim()) ? mountPath(path.trim()) : undefined,
);

/** The keys that also apply with `plain: true`. */
export const containerKeys = {
  /** In seconds. */
  'ready-timeout': scheduleKeys.timeout,
  disposable: v.lazy((value) => (Array.isArray(value) ? v.array(containerPath) : asList(containerPath))),
};

export const serviceExtension = mapping(
  {
    route,
    port: appPort,
    check,
    'before-deploy': command,
    'rehearse-paths': v.lazy((value) => (Array.isArray(value) ? v.array(pagePath) : asList(pagePath))),
    set: settings,
    plain: boolean,
    ...containerKeys,
    ...scheduleKeys,
  },
  true,
);

export type ServiceExtension = v.InferOutput<typeof serviceExtension>;
