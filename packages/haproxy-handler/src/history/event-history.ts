import { steadyNow } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import type { BalancerState } from '../reconciliation/reconciler.ts';
import type { Routing } from '../routes/routing.ts';
import { LastingRefusals } from './refusals.ts';
import type { EventName, NodeEvent } from './server-events.ts';
import { TrafficEvents } from './traffic-events.ts';

/** An event of a node's history. */
export interface HistoryEntry {
  /** ISO 8601, to the millisecond. */
  readonly at: string;
  readonly what: EventName;
  /** The cause, to be read after the node's name. */
  readonly cause: string;
}

/** Limits: events of a node, and nodes. */
const ENTRIES_MAX = 30;
const NODES_MAX = 200;

const HistoryFile = v.record(
  v.string(),
  v.array(v.object({ at: v.string(), what: v.string(), cause: v.string() })),
);

/**
 * Records the events of the nodes: in the log, and for `rollcall why` in a file that exists as long as the container
 * runs.
 */
export class EventHistory {
  readonly #path: string;
  readonly #log: Log;
  /** In the order of their last events. */
  readonly #entries = new Map<string, HistoryEntry[]>();
  readonly #traffic = new TrafficEvents();
  readonly #refusedNodes = new LastingRefusals<{ reason: string; nodes: readonly string[] }>();
  readonly #refusedRoutes = new LastingRefusals<Routing['refused'][number]>();

  constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
  }

  /** Loads the history of the earlier handler. */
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

  /** How long a first request has been expected, which only HAProxy's counters show; undefined if none is. */
  get expectingForMs(): number | undefined {
    return this.#traffic.expectingForMs(steadyNow());
  }

  record(event: NodeEvent): void {
    const { node, what, cause } = event;
    this.#add(event);
    this.#log.info({ member: node, event: what, cause }, `${node} ${cause}`);
    if (what === 'applied') this.#traffic.expectFirstRequest(node, steadyNow());
  }

  /** Records the events that follow from HAProxy's counters, and lasting refusals. */
  recordState({ registered, refused, routing, current }: BalancerState): void {
    const now = steadyNow();
    for (const event of current ? this.#traffic.read(registered, current) : []) this.record(event);
    const refusedNodes = refused.map(({ name, reason }) => ({ reason, nodes: [name] }));
    for (const { refusal, nodes } of this.#refusedNodes.update(refusedNodes, now))
      for (const node of nodes) this.record({ node, what: 'refused', cause: refusal.reason });
    for (const { refusal, nodes, isNew } of this.#refusedRoutes.update(routing.refused, now)) {
      const { service, route, reason, heldBy } = refusal;
      // In a log line, `service` is the service that logs.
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
