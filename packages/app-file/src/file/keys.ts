/** The Compose keys that Rollcall honors, in the normalized form that `docker compose config` prints. */

import { MAX_NODES, ORDERS } from '@rollcall/deploy';
import { CONDITIONS } from '@rollcall/drivers';
import * as v from 'valibot';
import { NO_TERMINAL } from './problems.ts';
import {
  boolean,
  bytes,
  cpus,
  duration,
  integer,
  mapping,
  only,
  port,
  rejected,
  scalar,
  text,
  texts,
} from './values.ts';

const textsByName = v.record(v.string(), text);
const replicas = integer(0, MAX_NODES);
const ulimit = integer(-1, Number.MAX_SAFE_INTEGER);

const volume = mapping({
  type: only(['volume', 'bind', 'tmpfs'], 'is not supported: use a volume, a bind mount or a tmpfs'),
  source: text,
  target: text,
  read_only: boolean,
  // It only affects old versions of Docker Desktop.
  consistency: text,
  volume: mapping({ nocopy: boolean }),
  bind: mapping({
    create_host_path: only(['true'], 'is not supported: remove it'),
    propagation: text,
    selinux: text,
  }),
  tmpfs: mapping({ size: bytes, mode: integer(0, 0o7777) }),
});

const READABLE = 'is not supported: the file belongs to root, and everyone in the container can read it';
const fileMount = mapping({
  source: text,
  target: text,
  mode: only([String(0o444), '0444'], READABLE),
  uid: only(['0'], READABLE),
  gid: only(['0'], READABLE),
});

const deploy = {
  replicas,
  mode: only(['replicated'], 'is not supported: remove it'),
  resources: mapping({
    limits: mapping({ memory: bytes, cpus, pids: integer(-1, 2 ** 31) }),
    reservations: mapping({ memory: bytes }),
  }),
  // On one host, Compose ignores `delay` and `window` too.
  restart_policy: mapping({
    condition: only(['none', 'no', 'on-failure', 'any', 'always', 'unless-stopped'], 'must be none, on-failure or any'),
    max_attempts: integer(0, 999_999),
    delay: duration,
    window: duration,
  }),
};

const common = {
  image: text,
  // Compose builds the image, so it honors every key in here.
  build: v.record(v.string(), v.unknown()),
  platform: text,
  pull_policy: only(
    ['always', 'never', 'missing', 'if_not_present', 'build'],
    'is not supported: use always, missing or never',
  ),
  command: texts,
  entrypoint: texts,
  environment: v.record(v.string(), v.nullable(text)),
  env_file: rejected('this version of Compose does not resolve it; install 2.24 or newer'),
  restart: scalar('must be no, always, unless-stopped or on-failure', (policy) =>
    /^(no|always|unless-stopped|on-failure(:\d{1,6})?)$/.test(policy) ? policy : undefined,
  ),
  depends_on: v.record(
    v.string(),
    mapping({ condition: v.picklist(CONDITIONS), required: boolean, restart: boolean }),
  ),
  links: v.array(
    scalar('is not supported with an alias: use the name of the service', (link) => {
      const [service, alias = service] = link.split(':');
      return alias === service ? link : undefined;
    }),
  ),
  expose: texts,
  // Nodes do not publish them: they are for `docker compose up`, and clients use the route.
  ports: v.array(
    mapping({
      target: port,
      published: text,
      host_ip: text,
      protocol: text,
      mode: text,
      name: text,
      app_protocol: text,
    }),
  ),
  volumes: v.array(volume),
  tmpfs: texts,
  secrets: v.array(fileMount),
  configs: v.array(fileMount),
  healthcheck: mapping({
    test: texts,
    disable: boolean,
    interval: duration,
    timeout: duration,
    start_period: duration,
    start_interval: duration,
    retries: integer(0, 2 ** 31),
  }),
  user: text,
  working_dir: text,
  labels: textsByName,
  logging: mapping({
    driver: scalar('cannot be none, because a deploy reads the log: use local', (driver) =>
      driver === 'none' ? undefined : driver,
    ),
    options: textsByName,
  }),
  extra_hosts: texts,
  dns: texts,
  sysctls: textsByName,
  ulimits: v.record(v.string(), v.union([ulimit, v.object({ soft: ulimit, hard: ulimit })])),
  cap_add: texts,
  cap_drop: texts,
  group_add: texts,
  security_opt: v.array(
    // Docker's CLI reads a seccomp profile from a file; the engine does not.
    scalar('is not supported with a seccomp profile', (option) =>
      /^seccomp[=:](?!unconfined$)/.test(option) ? undefined : option,
    ),
  ),
  privileged: boolean,
  read_only: boolean,
  init: boolean,
  stop_grace_period: duration,
  shm_size: bytes,
  mem_limit: bytes,
  mem_reservation: bytes,
  cpus,
  pids_limit: integer(-1, 2 ** 31),
  scale: replicas,
  // Compose applies profiles, and the other two only concern `docker compose up`.
  profiles: texts,
  develop: v.unknown(),
  attach: boolean,
  container_name: rejected('remove it. Other services reach this one by its service name'),
  network_mode: rejected("remove it. Every container joins the cluster's network"),
  pre_start: rejected('use x-rollcall.before-deploy'),
  tty: only(['false'], String(NO_TERMINAL)),
  stdin_open: only(['false'], String(NO_TERMINAL)),
};

/** A service with `x-rollcall`. */
export const nodeKeys = mapping({
  ...common,
  networks: v.record(v.string(), mapping({})),
  deploy: mapping({
    ...deploy,
    update_config: mapping({
      order: v.picklist(ORDERS),
      parallelism: replicas,
      failure_action: only(['rollback'], 'is not supported: a failed deploy is always rolled back'),
      monitor: rejected('use --watch'),
    }),
  }),
  hostname: rejected('each node has its own name'),
  stop_signal: rejected('set STOPSIGNAL in the Dockerfile'),
});

/** A service without `x-rollcall`. */
export const plainKeys = mapping({
  ...common,
  networks: v.record(v.string(), mapping({ aliases: texts })),
  deploy: mapping(deploy),
  hostname: text,
  stop_signal: text,
});

export type NodeKeys = v.InferOutput<typeof nodeKeys>;
export type PlainKeys = v.InferOutput<typeof plainKeys>;
export type CommonKeys = Omit<NodeKeys | PlainKeys, 'hostname' | 'stop_signal'>;

const fileDefinitions = v.record(
  v.string(),
  mapping({
    name: text,
    file: text,
    environment: text,
    content: text,
    external: only(['false'], 'is not supported: use file or environment'),
  }),
);

/** The top level, without the keys of services. */
export const projectKeys = mapping({
  name: text,
  version: text,
  services: v.record(v.string(), v.unknown()),
  volumes: v.record(
    v.string(),
    mapping({ name: text, external: boolean, driver: text, driver_opts: textsByName, labels: textsByName }),
  ),
  networks: v.record(
    v.string(),
    mapping({ name: text, external: boolean, driver: only(['bridge'], 'is not supported: remove it') }),
  ),
  secrets: fileDefinitions,
  configs: fileDefinitions,
});

export type ProjectKeys = v.InferOutput<typeof projectKeys>;
