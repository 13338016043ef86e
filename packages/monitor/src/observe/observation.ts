/** What one check sees. Nodes and balancers may be older or newer than the monitor, so unknown keys are ignored. */
import type { Disk, HostUsage, NodeReport } from '@rollcall/handler';
import type { Tags } from '@rollcall/membership';
import { scheduleStatus } from '@rollcall/schedule';
import * as v from 'valibot';

/** The `report()` of a worker, a job or a balancer. */
export const roleReport = v.object({
  service: v.optional(v.string()),
  isReady: v.optional(v.boolean()),
  schedule: v.optional(scheduleStatus),
  closed: v.optional(v.array(v.object({ kind: v.string(), name: v.string() }))),
});

const hostStatus = v.object({
  host: v.string(),
  certificate: v.optional(v.object({ expiresAt: v.pipe(v.string(), v.transform(Date.parse), v.number()) })),
  expiresSoon: v.optional(v.boolean()),
  problem: v.optional(v.string()),
});

/** The data of a balancer's dashboard. */
export const balancerState = v.object({
  servers: v.array(v.object({ node: v.string(), service: v.string(), state: v.string(), up: v.boolean() })),
  services: v.array(v.object({ service: v.string(), inMaintenance: v.optional(v.boolean()) })),
  requests: v.array(
    v.object({
      service: v.string(),
      steps: v.array(v.object({ requests: v.number(), failures: v.number() })),
    }),
  ),
  acceptsHeldPorts: v.optional(v.boolean()),
  https: v.optional(v.object({ hosts: v.array(hostStatus) })),
});

export type HostStatus = v.InferOutput<typeof hostStatus>;
export type BalancerState = v.InferOutput<typeof balancerState>;
export type Report = Omit<NodeReport, 'role'> & v.InferOutput<typeof roleReport>;

/** A live member. */
export interface SeenNode {
  readonly name: string;
  readonly tags: Tags;
  /** This instance's latest report. A node of an earlier version has none. */
  readonly report?: Report | undefined;
  /** Present if it is a balancer that has responded in this check. */
  readonly state?: BalancerState | undefined;
}

export interface SeenContainer {
  /** `running`: none of its ports responds. */
  readonly state: 'stopped' | 'running' | 'responding' | 'unknown';
  /** It was seen to stop since the previous check. */
  readonly hasExited: boolean;
  /** The number of checks at which it was running. */
  readonly uptime: number;
  /** How often it was seen to start. */
  readonly starts: number;
}

export interface Observation {
  /** In ms since the epoch. */
  readonly now: number;
  readonly nodes: readonly SeenNode[];
  /** By ID. */
  readonly containers: ReadonlyMap<string, SeenContainer>;
  /** The file systems of the monitor's volume and of its container. */
  readonly disks: readonly Disk[];
  /** Absent if it is not monitored. */
  readonly host?: HostUsage | undefined;
}
