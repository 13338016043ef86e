import { EventEmitter } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackendAnnouncement, Before, Context, Role, RunningRole } from '@rollcall/handler';
import type { Member, Queries, Tags, View } from '@rollcall/membership';

const OWN_NAME = 'own';

const view: View = {
  members: [
    member('balancer-1', '10.0.0.2', { role: 'balancer', boot: 'b2' }),
    member('balancer-2', '10.0.0.3', { role: 'balancer', boot: 'b3' }),
    member('other', '10.0.0.4', {
      role: 'backend',
      boot: 'b4',
      service: 'web',
      port: 3000,
      state: 'ready',
      weight: 100,
      check: { by: 'tcp' },
    }),
    member(OWN_NAME, '10.0.0.5', { role: 'member', boot: 'b5' }),
  ],
};

/** A node without an agent and without s6, in a cluster where no query is answered. */
export class InMemoryNode {
  readonly announced: BackendAnnouncement[] = [];
  queryCount = 0;
  /** Resolves when the role sends its first query. */
  readonly firstQuery: Promise<void>;
  readonly context: Context<never>;
  #onQuery = () => {};
  #view: View | undefined;

  readonly #ask: Queries['ask'] = async (_query, _payload, { nodes = [], timeoutMs, signal }) => {
    this.queryCount += 1;
    this.#onQuery();
    await pause(timeoutMs, undefined, { ...(signal && { signal }) }).catch(() => signal?.throwIfAborted());
    return { answers: new Map(), refused: new Map(), missing: [...nodes] };
  };

  constructor(role: Role, before?: Before) {
    this.firstQuery = new Promise((resolve) => {
      this.#onQuery = resolve;
    });
    const defaults = Object.entries(role.variables).map(([key, { fallback }]) => [key, fallback]);
    const down = new Set<string>();
    const status = async (name: string) => ({ name, up: !down.has(name), ready: true, held: false });
    const nothing = () => undefined;
    const cluster = Object.assign(new EventEmitter(), {
      view: () => this.#view,
      spread: async () => undefined,
      refresh: async () => undefined,
      lookAgain: async () => undefined,
    });
    this.context = {
      config: Object.fromEntries(defaults),
      ...(before && { before }),
      node: { name: OWN_NAME, boot: 'b5' },
      agentPorts: [7946, 7373],
      log: { trace: nothing, debug: nothing, info: nothing, warn: nothing, error: nothing, fatal: nothing },
      cluster,
      room: cluster,
      queries: { answer: nothing, ask: this.#ask },
      services: {
        up: async (name: string) => void down.delete(name),
        down: async (name: string) => {
          down.add(name);
          return { killed: false };
        },
        finish: async (name: string) => void down.add(name),
        signal: async () => undefined,
        fail: async () => undefined,
        status,
        statuses: () => Promise.all(role.services.map(({ name }) => status(name))),
      },
      view: () => this.#view,
      announce: async (announcement: BackendAnnouncement) => void this.announced.push(announcement),
      statusChanged: nothing,
      healthy: nothing,
      heartbeats: { hasSubscribers: false, report: nothing },
      // The real classes have more members, which no role needs.
    } satisfies Record<Exclude<keyof Context<never>, 'before'>, unknown> as unknown as Context<never>;
  }

  /** Gives the role a view with two balancers, a backend and the node itself. */
  showMembers(running: RunningRole): void {
    this.#view = view;
    running.viewChanged?.(view, []);
  }
}

function member(name: string, address: string, tags: Tags): Member {
  return { name, address, status: 'alive', tags };
}
