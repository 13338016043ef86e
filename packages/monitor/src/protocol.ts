/** What the CLI and a monitor exchange. Unknown keys are ignored, because either side may be newer. Times are in ms since the epoch. */
import * as v from 'valibot';

/** Takes a `MonitorRequest` as its argument, and prints a `MonitorResponse`, both in JSON. */
export const MONITOR_PROGRAM = '/opt/rollcall/bin/monitor';

export const QUIET_SECONDS_MAX = 600;

const names = v.array(v.string());
const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535));

const nodeService = v.object({
  kind: v.picklist(['service', 'worker', 'job', 'backup']),
  service: v.string(),
  /** Any node of the service counts. The names identify the nodes of earlier versions, which send no reports. */
  nodes: names,
  /** While one of these services is down, this one's errors are no separate problem. */
  dependsOn: v.optional(names),
});

const plainService = v.object({
  kind: v.literal('container'),
  service: v.string(),
  /** It may be a script, so it has to keep running only once it has responded on a port, or has run for a while. */
  mayFinish: v.optional(v.boolean()),
  /** Each must share a network with the monitor. `ports` are the TCP ports on which it may listen. */
  containers: v.array(v.object({ id: v.string(), name: v.string(), ports: v.array(port) })),
});

export const expectedSchema = v.object({
  services: v.array(v.variant('kind', [nodeService, plainService])),
  /** In a cluster of several hosts, each has one balancer. */
  balancers: v.array(v.object({ node: v.string(), host: v.optional(v.string()) })),
  /** The balancers of drained hosts. They may stop, and do not make up for a lost host. */
  spareBalancers: v.optional(names),
  /** The monitor's own host, in a cluster of several. */
  host: v.optional(v.string()),
});

export const requestSchema = v.object({
  /** A command is changing the app, so restarts are normal for this long. Repeat it to extend it; 0 ends it. */
  quietSeconds: v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(QUIET_SECONDS_MAX))),
  /** The IDs of the containers to which `quietSeconds` does not apply. */
  unaffected: v.optional(names),
  /** Everything that should be running. */
  expected: v.optional(expectedSchema),
  /** When backups succeeded outside their schedule, by the service of the backup node. */
  backups: v.optional(v.record(v.string(), v.number())),
  event: v.optional(
    v.object({
      /** The CLI posts a message with the same ID if it gets no response. */
      id: v.exactOptional(v.string()),
      status: v.picklist(['succeeded', 'failed']),
      kind: v.string(),
      subject: v.optional(v.string()),
      text: v.string(),
    }),
  ),
});

export const problemSchema = v.object({
  kind: v.string(),
  subject: v.optional(v.string()),
  /** One or two sentences that name the subject. */
  text: v.string(),
  since: v.number(),
});

export const monitorStatus = v.object({
  /** The kinds `webhook` and `heartbeat` mean that the last request to that URL has failed. They cause no message. */
  problems: v.array(problemSchema),
  backups: v.array(v.object({ service: v.string(), succeededAt: v.optional(v.number()) })),
  /** The number of messages that wait for the webhook. */
  undelivered: v.number(),
  expected: v.optional(expectedSchema),
});

/** The response to an event follows the first attempt to deliver it. */
export const monitorResponse = v.union([
  v.object({ status: monitorStatus }),
  v.object({ error: v.string() }),
]);

export type Expected = v.InferOutput<typeof expectedSchema>;
export type NodeService = v.InferOutput<typeof nodeService>;
export type PlainService = v.InferOutput<typeof plainService>;
export type Problem = v.InferOutput<typeof problemSchema>;
export type MonitorRequest = v.InferOutput<typeof requestSchema>;
export type MonitorResponse = v.InferOutput<typeof monitorResponse>;
export type MonitorStatus = v.InferOutput<typeof monitorStatus>;

export function containersOf({ services }: Expected): PlainService['containers'] {
  return services.flatMap((each) => (each.kind === 'container' ? each.containers : []));
}
