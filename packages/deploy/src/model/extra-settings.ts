import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { ORDERS } from './order.ts';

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

/** The settings that a Compose file can have, and for which `rollcall up` has no option. */
export const extraSettings = v.object({
  healthcheck: v.exactOptional(healthcheck),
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
  /** How nodes are replaced. A rollback follows both; a restart and an upgrade follow the order. */
  updateOrder: v.exactOptional(v.picklist(ORDERS)),
  updateParallelism: v.exactOptional(v.number()),
  // Only plain containers have the following.
  ports: v.exactOptional(v.array(publishedPort)),
  restartPolicy: v.exactOptional(v.string()),
  aliases: v.exactOptional(words),
  hostname: v.exactOptional(v.string()),
  init: v.exactOptional(v.boolean()),
  stopSignal: v.exactOptional(v.string()),
  stopSeconds: v.exactOptional(v.number()),
});

export type ExtraSettings = v.InferOutput<typeof extraSettings>;

/** The names of the settings that differ, such as `working directory`. */
export function extraDifferences(before: ExtraSettings = {}, after: ExtraSettings = {}): string[] {
  const names = Object.keys(extraSettings.entries) as (keyof ExtraSettings)[];
  return names
    .filter((name) => !isDeepStrictEqual(before[name], after[name]))
    .map((name) => name.replace(/[A-Z]/g, (capital) => ` ${capital.toLowerCase()}`));
}

/** The policy of a container with these settings, as for `docker run --restart`. */
export function restartPolicyOf({ restartPolicy = 'unless-stopped' }: ExtraSettings = {}): string {
  return restartPolicy;
}
