import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { ORDERS } from '../support/order.ts';
import { mountedFiles } from './copies.ts';
import { serviceNetwork } from './network-settings.ts';

const words = v.array(v.string());

/** Times are in milliseconds. An omitted value is inherited from the image. */
const healthcheck = v.object({
  /** `["CMD", …]`, `["CMD-SHELL", SCRIPT]` or `["NONE"]`. */
  test: v.exactOptional(words),
  intervalMs: v.exactOptional(v.number()),
  timeoutMs: v.exactOptional(v.number()),
  startPeriodMs: v.exactOptional(v.number()),
  startIntervalMs: v.exactOptional(v.number()),
  retries: v.exactOptional(v.number()),
});

const publishedPort = v.object({
  /** The container's port with its protocol, such as `5432/tcp`. */
  target: v.string(),
  /** Empty for all addresses. */
  address: v.string(),
  /** A port or a range; empty for any free port. */
  hostPort: v.string(),
});

const containerHook = v.object({
  command: words,
  user: v.exactOptional(v.string()),
  privileged: v.exactOptional(v.boolean()),
  workingDirectory: v.exactOptional(v.string()),
  /** `NAME=VALUE` */
  env: v.exactOptional(words),
});

/** A command that runs in a container after it starts, or before it stops. */
export type ContainerHook = v.InferOutput<typeof containerHook>;

/** The settings that a Compose file can have, and for which `rollcall up` has no option. */
export const extraSettings = v.object({
  healthcheck: v.exactOptional(healthcheck),
  /** The first words of the spec's `command` that belong to the entrypoint, and so also precede a one-off command. */
  entrypointArguments: v.exactOptional(words),
  workingDirectory: v.exactOptional(v.string()),
  logDriver: v.exactOptional(v.string()),
  sysctls: v.exactOptional(v.record(v.string(), v.string())),
  securityOptions: v.exactOptional(words),
  dnsServers: v.exactOptional(words),
  groups: v.exactOptional(words),
  privileged: v.exactOptional(v.boolean()),
  pidsLimit: v.exactOptional(v.number()),
  memoryReservation: v.exactOptional(v.number()),
  /** The volumes that the user manages, which `down --volumes` keeps. */
  externalVolumes: v.exactOptional(words),
  mountedFiles: v.exactOptional(mountedFiles),
  /** Maps container paths to the part of the volume that is mounted there. */
  subpaths: v.exactOptional(v.record(v.string(), v.string())),
  /** By the names of the secrets that do not have the default. */
  secretPermissions: v.exactOptional(
    v.record(
      v.string(),
      v.object({ mode: v.number(), uid: v.exactOptional(v.number()), gid: v.exactOptional(v.number()) }),
    ),
  ),
  /** How nodes are replaced. A rollback follows both; a restart and an upgrade follow the order. */
  updateOrder: v.exactOptional(v.picklist(ORDERS)),
  updateParallelism: v.exactOptional(v.number()),
  /** How long a container may take to become ready, in seconds. */
  readyTimeout: v.exactOptional(v.number()),
  /** The paths outside its volumes whose files may be removed with a container. */
  disposable: v.exactOptional(words),
  /** By default, the cluster's network. The spec's own `networks` are added to these. */
  networks: v.exactOptional(v.array(serviceNetwork)),
  /** Further names of the service in all its networks. */
  aliases: v.exactOptional(words),
  links: v.exactOptional(words),
  hostname: v.exactOptional(v.string()),
  domainName: v.exactOptional(v.string()),
  stopSignal: v.exactOptional(v.string()),
  tty: v.exactOptional(v.boolean()),
  stdinOpen: v.exactOptional(v.boolean()),
  /** Fields of the Engine API's `HostConfig`. `service:NAME` stands for a container: see peers.ts. */
  hostConfig: v.exactOptional(v.record(v.string(), v.unknown())),
  // Only plain containers have the following.
  ports: v.exactOptional(v.array(publishedPort)),
  restartPolicy: v.exactOptional(v.string()),
  init: v.exactOptional(v.boolean()),
  /** A reverse proxy that discovers containers reads these. */
  exposedPorts: v.exactOptional(words),
  postStart: v.exactOptional(v.array(containerHook)),
  preStop: v.exactOptional(v.array(containerHook)),
  /** It has several containers, each with its own host name. */
  replicated: v.exactOptional(v.boolean()),
  stopSeconds: v.exactOptional(v.number()),
});

export type ExtraSettings = v.InferOutput<typeof extraSettings>;

/** The names of the settings that differ, such as `working directory`. */
export function extraDifferences(before: ExtraSettings = {}, after: ExtraSettings = {}): string[] {
  const names = Object.keys(extraSettings.entries) as (keyof ExtraSettings)[];
  const fields = Object.keys({ ...before.hostConfig, ...after.hostConfig }).filter(
    (field) => !isDeepStrictEqual(before.hostConfig?.[field], after.hostConfig?.[field]),
  );
  return (
    names
      // Earlier versions did not store them, and an upgrade must not recreate a database.
      .filter((name) => !['exposedPorts', 'entrypointArguments'].includes(name) || before[name])
      .filter((name) => !isDeepStrictEqual(before[name], after[name]))
      .flatMap((name) => (name === 'hostConfig' ? fields : name))
      .map((name) => name.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase())
  );
}

/** The policy with which a container starts, as for `docker run --restart`. */
export function restartPolicyOf({ restartPolicy }: ExtraSettings = {}, finishing?: string): string {
  return restartPolicy ?? (finishing ? 'on-failure' : 'unless-stopped');
}
