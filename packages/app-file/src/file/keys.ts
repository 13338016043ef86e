/** The Compose keys that Rollcall honors, in the normalized form that `docker compose config` prints. */

import { MAX_NODES, ORDERS } from '@rollcall/deploy';
import { CONDITIONS } from '@rollcall/drivers';
import * as v from 'valibot';
import { deviceRequests, engineKeys } from './engine-keys.ts';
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
  textsByName,
} from './values.ts';

const replicas = integer(0, MAX_NODES);
const ulimit = integer(-1, Number.MAX_SAFE_INTEGER);

const volume = mapping({
  type: only(['volume', 'bind', 'tmpfs'], 'is not supported: use a volume, a bind mount or a tmpfs'),
  source: text,
  target: text,
  read_only: boolean,
  // It only affects old versions of Docker Desktop.
  consistency: text,
  volume: mapping({
    nocopy: boolean,
    subpath: scalar('must be a relative path inside the volume', (path) =>
      /^\/|(^|\/)\.\.(\/|$)/.test(path) ? undefined : path,
    ),
  }),
  bind: mapping({
    create_host_path: boolean,
    propagation: text,
    selinux: text,
  }),
  tmpfs: mapping({ size: bytes, mode: integer(0, 0o7777) }),
});

/** Compose prints a mode in decimal, or in newer versions in octal with a leading zero. */
const fileMode = scalar('must be a file mode, such as 0440', (given) => {
  const mode = Number(given.replace(/^0(?=\d)/, '0o'));
  return Number.isInteger(mode) && mode >= 0 && mode <= 0o7777 ? mode : undefined;
});
const ownerId = integer(0, 2 ** 21 - 1);
const fileMount = mapping({
  source: text,
  target: text,
  mode: fileMode,
  uid: ownerId,
  gid: ownerId,
});

/** A key that has no effect under `docker compose up` either. */
const ignored = v.unknown();

const priority = integer(-(2 ** 31), 2 ** 31);
const serviceNetwork = mapping({
  aliases: texts,
  ipv4_address: text,
  ipv6_address: text,
  link_local_ips: texts,
  mac_address: text,
  interface_name: text,
  driver_opts: textsByName,
  priority,
  gw_priority: priority,
});

const hooks = v.array(
  mapping({
    command: texts,
    user: text,
    privileged: boolean,
    working_dir: text,
    environment: v.record(v.string(), v.nullable(text)),
  }),
);

const deploy = {
  replicas,
  mode: ignored,
  labels: ignored,
  placement: ignored,
  endpoint_mode: ignored,
  update_config: ignored,
  rollback_config: ignored,
  resources: mapping({
    limits: mapping({ memory: bytes, cpus, pids: integer(-1, 2 ** 31) }),
    reservations: mapping({
      memory: bytes,
      devices: deviceRequests,
      cpus: ignored,
      generic_resources: ignored,
    }),
  }),
  // On one host, Compose ignores `delay` and `window` too.
  restart_policy: mapping({
    condition: only(
      ['none', 'no', 'on-failure', 'any', 'always', 'unless-stopped'],
      'must be none, on-failure or any',
    ),
    max_attempts: integer(0, 999_999),
    delay: duration,
    window: duration,
  }),
};

const common = {
  ...engineKeys,
  image: text,
  // Compose builds the image, so it honors every key in here.
  build: v.record(v.string(), v.unknown()),
  platform: text,
  // A deploy is the only occasion to pull.
  pull_policy: v.pipe(
    text,
    v.transform((policy) => (/^(refresh|daily|weekly|every_.+)$/.test(policy) ? 'always' : policy)),
  ),
  pull_refresh_after: ignored,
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
  networks: v.record(v.string(), serviceNetwork),
  links: texts,
  external_links: texts,
  mac_address: text,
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
  // Compose has added their content to `labels`.
  label_file: texts,
  logging: mapping({ driver: text, options: textsByName }),
  extra_hosts: texts,
  dns: texts,
  sysctls: textsByName,
  ulimits: v.record(v.string(), v.union([ulimit, v.object({ soft: ulimit, hard: ulimit })])),
  cap_add: texts,
  cap_drop: texts,
  group_add: texts,
  security_opt: texts,
  credential_spec: ignored,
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
  container_name: text,
  hostname: text,
  domainname: text,
  stop_signal: text,
  use_api_socket: only(['false'], 'is not supported: mount /var/run/docker.sock'),
  pre_start: rejected('use x-rollcall.before-deploy'),
  tty: boolean,
  stdin_open: boolean,
};

const plainOnly = rejected('only a plain container can have it. Remove it, or remove x-rollcall');

/** A service with `x-rollcall`. */
export const nodeKeys = mapping({
  ...common,
  deploy: mapping({
    ...deploy,
    update_config: mapping({
      order: v.picklist(ORDERS),
      parallelism: replicas,
      failure_action: ignored,
      monitor: ignored,
      delay: ignored,
      max_failure_ratio: ignored,
    }),
  }),
  network_mode: plainOnly,
  mac_address: plainOnly,
  pid: plainOnly,
  uts: plainOnly,
  ipc: only(['host', 'private', 'shareable', 'none'], 'cannot refer to a container: remove x-rollcall'),
  post_start: plainOnly,
  pre_stop: plainOnly,
});

/** A service without `x-rollcall`. */
export const plainKeys = mapping({
  ...common,
  deploy: mapping(deploy),
  post_start: hooks,
  pre_stop: hooks,
});

export type NodeKeys = v.InferOutput<typeof nodeKeys>;
export type PlainKeys = v.InferOutput<typeof plainKeys>;
export type CommonKeys = NodeKeys | PlainKeys;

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
    mapping({
      name: text,
      external: boolean,
      driver: text,
      driver_opts: textsByName,
      labels: textsByName,
      internal: boolean,
      attachable: ignored,
      enable_ipv4: boolean,
      enable_ipv6: boolean,
      ipam: mapping({
        driver: text,
        options: textsByName,
        config: v.array(mapping({ subnet: text, ip_range: text, gateway: text, aux_addresses: textsByName })),
      }),
    }),
  ),
  secrets: fileDefinitions,
  configs: fileDefinitions,
});

export type ProjectKeys = v.InferOutput<typeof projectKeys>;
