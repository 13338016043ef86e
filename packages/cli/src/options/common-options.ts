import {
  CLUSTER_NAME_SYNTAX,
  CliError,
  DEFAULT_CLUSTER,
  isClusterName,
  msg,
  ORDERS,
  PREVIEW_NAME_SYNTAX,
  parseSince,
  READY_TIMEOUT_SECONDS,
  RESERVED_VARIABLES,
  routesVariable,
  serviceVariable,
  suggest,
  WATCH_SECONDS,
} from '@rollcall/deploy';
import { derivePreviewName } from '@rollcall/deploy/internal';
import { isNodeName, type Route } from '@rollcall/membership';
import {
  flag,
  integer,
  list,
  type Option,
  type OptionHelp,
  pairs,
  repeated,
  single,
  type ValueHelp,
} from './options.ts';

/** The options that select a cluster, for `openCluster`. */
export const clusterOptions = {
  cluster: single({
    description: 'Name of the cluster',
    placeholder: 'NAME',
    alias: 'c',
    defaultText: `the project in compose.yaml, or ${DEFAULT_CLUSTER}`,
    allowed: CLUSTER_NAME_SYNTAX,
    read: (text) => (isClusterName(text) ? text : undefined),
  }),
  /** Compose merges the files in the order in which they are given. */
  file: {
    description: 'Compose file',
    placeholder: 'FILE',
    defaultText: 'the files that Compose finds',
    kind: 'list',
    alias: 'f',
    parse: (given = []) => given,
  } satisfies Option<readonly string[]>,
  profile: list(
    single({
      description: 'Compose profile to enable',
      placeholder: 'NAME',
      defaultText: 'COMPOSE_PROFILES',
      allowed: 'a profile name, or "*" for all',
      read: (text) => (/^(\w[\w.-]*|\*)$/.test(text) ? text : undefined),
    }),
  ),
  'env-file': repeated(
    filePath({
      description: "File with the Compose file's variables",
      defaultText: 'x-rollcall.env-file, or .env',
    }),
  ),
  preview: single({
    description: 'Act on a preview of the app instead of the app itself',
    placeholder: 'NAME',
    allowed: `the name of a branch, or ${PREVIEW_NAME_SYNTAX}`,
    read: derivePreviewName,
  }),
};

export const node = single({
  description: 'Name of a node, as shown by `rollcall ps`',
  placeholder: 'NAME',
  allowed: 'a node name: letters, digits, ".", "_" and "-"',
  read: (text) => (isNodeName(text) ? text : undefined),
});

/** The name of a service or a node. The service of a plain container has the syntax of Compose. */
export function target(help: OptionHelp) {
  return single({
    placeholder: 'NAME',
    ...help,
    allowed: 'a name of letters, digits, ".", "_" and "-"',
    read: (text) => (/^[\w.-]+$/.test(text) ? text : undefined),
  });
}

export function serviceName<Fallback = undefined>(settings: ValueHelp<Fallback>) {
  return single<string, Fallback>({
    placeholder: 'NAME',
    ...settings,
    allowed: `a service name: ${serviceVariable.allowed}`,
    read: serviceVariable.parse,
  });
}

export const routes: Option<readonly Route[] | undefined> = {
  description:
    "Replace the service's routes: HOST, *.HOST, HOST/PATH, /PATH, tcp:PORT, tls:HOST:PORT or sni:HOST:PORT",
  placeholder: 'ROUTE',
  defaultText: "the image's routes, or /",
  kind: 'list',
  parse: (given, name) => {
    const text = given?.join();
    if (text === undefined) return undefined;
    const all = routesVariable.parse(text);
    if (all) return all;
    const why = routesVariable.why?.(text);
    const reason = why === undefined ? `; it must be ${routesVariable.allowed}` : `: ${why}`;
    throw new CliError('USAGE', `${name} ${JSON.stringify(text)} is not allowed${reason}`);
  },
};

export const settings: Option<readonly string[] | undefined> = {
  description: 'Set a service setting, such as max-body=10MB; NAME= removes it',
  placeholder: 'NAME=VALUE',
  kind: 'list',
  parse: (given, name) => {
    const wrong = given?.find((text) => !/^\s*[a-z-]+\s*=/i.test(text));
    if (wrong === undefined) return given;
    throw new CliError('USAGE', `${name} ${JSON.stringify(wrong)} is not allowed; it must be NAME=VALUE`);
  },
};

export const env = pairs({
  description: 'Set an environment variable',
  alias: 'e',
  reserved: RESERVED_VARIABLES,
});

/** This follows `--env-rm` of `docker service update`. */
export const envRemoval = list(
  single({
    description: 'Remove an environment variable',
    placeholder: 'NAME',
    allowed: 'a variable name, without a value',
    read: (text) => (/^[^=\s]+$/.test(text) ? text : undefined),
  }),
);

export const dryRun = flag({ description: 'Print the plan without applying it' });

export const yes = flag({
  alias: 'y',
  description: 'Confirm destructive or surprising steps without a prompt',
});

export const startEmpty = list(
  serviceName({
    description: 'Let a service with backups start without data, if the server has none',
    placeholder: 'SERVICE',
  }),
);

export const json = flag({ description: 'Print JSON' });

export function batchSize<Fallback = undefined>(settings: Omit<ValueHelp<Fallback>, 'description'>) {
  return integer<Fallback>({
    description: 'Number of nodes to replace at a time',
    ...settings,
    min: 1,
    max: 100,
  });
}

export const readyTimeout = integer({
  description: 'How long to wait for a node to become ready',
  placeholder: 'SECONDS',
  defaultText: `x-rollcall.ready-timeout, or ${READY_TIMEOUT_SECONDS} plus the start period`,
  min: 1,
  max: 3600,
});

/** The options that control how nodes are replaced. */
export const rolloutOptions = {
  'at-a-time': batchSize({ defaultText: 'a canary, then a third of the rest; 1 with stop-first' }),
  order: single({
    description: 'start-first starts a new node before the old one stops; stop-first does the reverse',
    placeholder: 'ORDER',
    defaultText: 'stop-first for a node with an exclusive writable volume, otherwise start-first',
    allowed: ORDERS.join(' or '),
    read: (text) => ORDERS.find((each) => each === text.toLowerCase()),
  }),
  'ready-limit': readyTimeout,
  watch: integer({
    description:
      'How long new nodes must stay healthy before old ones are removed; 0 skips the response checks',
    placeholder: 'SECONDS',
    fallback: WATCH_SECONDS,
    min: 0,
    max: 3600,
  }),
};

export const renewAnonVolumes = flag({
  description: 'Give new nodes empty anonymous volumes instead of those of the nodes they replace',
});

export function image(help: OptionHelp) {
  return single({
    placeholder: 'IMAGE',
    ...help,
    allowed: 'an image name, such as my-app:3',
    read: (text) => (/^[A-Za-z0-9][\w./:@-]*$/.test(text) ? text : undefined),
  });
}

export function port(help: OptionHelp) {
  return integer({ placeholder: 'PORT', ...help, min: 1, max: 65_535 });
}

export function filePath(help: OptionHelp) {
  return single({ placeholder: 'FILE', ...help, allowed: 'a file path', read: (text) => text || undefined });
}

export const installDocker = flag({
  description: 'Install Docker on a Debian or Ubuntu server that lacks it',
});

export function snapshotId(help: OptionHelp) {
  return single({
    ...help,
    placeholder: 'ID',
    allowed: 'the ID of a snapshot',
    hint: () => msg`${suggest('backups')} lists the IDs. Omit the option for ${String(help.defaultText)}.`,
    read: (text) => (/^[0-9a-f]{4,64}$/i.test(text) ? text.toLowerCase() : undefined),
  });
}

export function time(help: OptionHelp) {
  return single({
    ...help,
    placeholder: 'TIME',
    allowed: 'a duration such as 30m or 2d, or a time such as 2026-03-01T12:00',
    read: (text) => parseSince(text, Date.now()),
  });
}

/** @throws CliError `USAGE` */
export function requirePeriod({ since, until }: Record<'since' | 'until', string | undefined>): void {
  if (since && until && until <= since)
    throw new CliError('USAGE', '--until must be later than --since', {
      advice: 'Both durations count back from now, as in --since 10h --until 8h.',
    });
}
