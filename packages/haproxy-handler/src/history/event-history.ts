import { steadyNow } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import type { BalancerState } from '../reconciliation/reconciler.ts';
import type { Routing } from '../routes/routing.ts';
import { LastingRejections } from './rejections.ts';
import type { EventName, NodeEvent } from './server-events.ts';
import { TrafficEvents } from './traffic-events.ts';

/** An event of a node's history. */
export interface HistoryEntry {
  /** ISO 8601, to the millisecond. */
  readonly at: string;
  readonly what: EventName;
  /** Worded to follow the node's name. */
  readonly cause: string;
}

/** The number of events that are kept per node. */
const ENTRIES_MAX = 30;
const NODES_MAX = 200;

const HistoryFile = v.record(
  v.string(),
  v.array(v.object({ at: v.string(), what: v.string(), cause: v.string() })),
);

/** Logs node events, and stores them for `rollcall why` in a file that lasts until the container stops. */
export class EventHistory {
  readonly #path: string;
  readonly #log: Log;
  /** Ordered by each node's latest event, oldest first. */
  readonly #entries = new Map<string, HistoryEntry[]>();
  readonly #traffic = new TrafficEvents();
  readonly #rejectedNodes = new LastingRejections<{ reason: string; nodes: readonly string[] }>();
  readonly #rejectedRoutes = new LastingRejections<Routing['rejected'][number]>();

  constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
  }

  /** Loads the history of the previous handler. */
  async load(): Promise<void> {
    const text = await readIfPresent(this.#path);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), HistoryFile), text ?? '{}');
    // A damaged or incompatible file is ignored.
    if (!parsed.success) return;
    for (const [node, entries] of Object.entries(parsed.output))
      this.#entries.set(node, entries as HistoryEntry[]);
  }

  /** Throws `FileError`. */
  async save(): Promise<void> {
    await writeIfChanged(this.#path, `${JSON.stringify(this.all())}\n`, { durable: false });
  }

  all(): Record<string, readonly HistoryEntry[]> {
    return Object.fromEntries(this.#entries);
  }

  /** How long the newest node has been waiting for its first request; undefined if no node is waiting. */
  get expectingForMs(): number | undefined {
    return this.#traffic.expectingForMs(steadyNow());
  }

  record(event: NodeEvent): void {
    const { node, what, cause } = event;
    this.#add(event);
    this.#log.info({ member: node, event: what, cause }, `${node} ${cause}`);
    if (what === 'applied') this.#traffic.expectFirstRequest(node, steadyNow());
  }

  /** Records the events that HAProxy's counters reveal, and rejections that have persisted. */
  recordState({ registered, rejected, routing, current }: BalancerState): void {
    const now = steadyNow();
    for (const event of current ? this.#traffic.read(registered, current) : []) this.record(event);
    const rejectedNodes = rejected.map(({ name, reason }) => ({ reason, nodes: [name] }));
    for (const { rejection, nodes } of this.#rejectedNodes.update(rejectedNodes, now))
      for (const node of nodes) this.record({ node, what: 'refused', cause: rejection.reason });
    for (const { rejection, nodes, isNew } of this.#rejectedRoutes.update(routing.rejected, now)) {
      const { service, route, reason, heldBy } = rejection;
      // The log field `service` is reserved for the s6 service that writes the line.
      const line = { event: 'claim-refused', claimant: service, route, reason, heldBy };
      if (isNew) this.#log.warn(line, `${service} cannot use the route ${route}: it ${reason}`);
      const cause = `cannot use the route ${route} for ${service}: it ${reason}`;
      for (const node of nodes) this.#add({ node, what: 'refused', cause });
    }
  }

  #add({ node, what, cause }: NodeEvent): void {
    const entries = this.#entries.get(node) ?? [];
    const entry = { at: new Date().toISOString(), what, cause };
    this.#entries.delete(node);
    this.#entries.set(node, [...entries, entry].slice(-ENTRIES_MAX));
    const [oldest] = this.#entries.keys();
    if (this.#entries.size > NODES_MAX && oldest !== undefined) this.#entries.delete(oldest);
  }
}
