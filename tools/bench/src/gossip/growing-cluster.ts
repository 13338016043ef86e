import { cpus } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { type Balancer, Cluster, TestkitError, until } from '@rollcall/testkit';
import { type Usage, usageDuring } from '../usage.ts';
import { AgentHost } from './agent-host.ts';

const AGENTS_PER_HOST = 50;
const READ_EVERY_MS = 200;
/** Long enough for many processes to start at once on a few cores. */
const GROW_TIMEOUT_MS = 300_000;
/** The pause after many joins. A large cluster takes longer to settle. */
const SETTLE_MS = 3_000;
/** Serf propagates any change within this time, so a change that takes longer counts as missed. */
const MISSED_AFTER_MS = 60_000;

export interface StepOptions {
  /** The duration of the idle phase. */
  readonly restSeconds: number;
  /** The duration of the churn phase, in which agents leave and rejoin. */
  readonly seconds: number;
  /** The number of agents that leave and rejoin concurrently. */
  readonly lanes: number;
}

/** The measurements at one cluster size. */
export interface Step {
  readonly agents: number;
  /** The number of agents that were started concurrently for this step. */
  readonly fresh: number;
  /** The time from their start until the balancer has all of their servers. */
  readonly inBalancerMs: number;
  /** The time from their start until every agent sees every member. */
  readonly everywhereMs: number;
  /** The resource usage of the balancer's container. */
  readonly atRest: Usage;
  readonly underChurn: Usage;
  readonly changes: Changes;
  /** The share of all cores that is in use at rest, 0 to 1. */
  readonly machineCpu: number;
}

/** How long the balancer took to follow each change, in ms. */
interface Changes {
  readonly joinMs: number[];
  readonly leaveMs: number[];
  missed: number;
}

/** The events that the balancer logs when a node enters rotation and when its server is removed. */
type Event = 'applied' | 'gone';

/** A cluster with a real balancer and a growing number of agents. */
export class GrowingCluster {
  readonly #cluster: Cluster;
  readonly #balancer: Balancer;
  readonly #hosts: AgentHost[] = [];

  static async open(): Promise<GrowingCluster> {
    const cluster = await Cluster.open('bench-gossip');
    try {
      return new GrowingCluster(cluster, await cluster.balancer());
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  private constructor(cluster: Cluster, balancer: Balancer) {
    this.#cluster = cluster;
    this.#balancer = balancer;
  }

  async close(): Promise<void> {
    await this.#cluster.close();
  }

  /** Grows the cluster to this number of agents, then measures it at rest and under churn. */
  async step(agents: number, options: StepOptions): Promise<Step> {
    const { stage } = this.#cluster;
    const { container } = this.#balancer;
    const growth = await this.#grow(agents - this.#agents.length);
    await pause(SETTLE_MS);
    const before = cpuTimesMs();
    const atRest = await usageDuring(stage, container, () => pause(options.restSeconds * 1_000));
    const after = cpuTimesMs();
    const machineCpu = (after.busy - before.busy) / (after.all - before.all);
    const changes: Changes = { joinMs: [], leaveMs: [], missed: 0 };
    const underChurn = await usageDuring(stage, container, () => this.#churn(changes, options));
    const expected = this.#agents.sort().join();
    await until('a server in HAProxy for each agent, and no other', () => this.#serversUp(), {
      accept: (servers) => servers.sort().join() === expected,
      everyMs: READ_EVERY_MS,
    });
    return { agents, ...growth, atRest, underChurn, changes, machineCpu };
  }

  get #agents(): string[] {
    return this.#hosts.flatMap(({ agents }) => agents);
  }

  async #grow(fresh: number): Promise<Pick<Step, 'fresh' | 'inBalancerMs' | 'everywhereMs'>> {
    const names = Array.from({ length: fresh }, (_, index) => `a${this.#agents.length + index}`);
    const hosts: AgentHost[] = [];
    for (let first = 0; first < fresh; first += AGENTS_PER_HOST) {
      const agents = names.slice(first, first + AGENTS_PER_HOST);
      hosts.push(await AgentHost.open(this.#cluster, agents, this.#balancer.name));
    }
    this.#hosts.push(...hosts);
    const startedAt = Date.now();
    await Promise.all(hosts.map((host) => host.ask({ do: 'start', agents: host.agents })));
    const limits = { limitMs: GROW_TIMEOUT_MS, everyMs: READ_EVERY_MS };
    // The balancer is a member itself.
    const members = this.#agents.length + 1;
    const everywhere = until(
      `${members} members alive for every agent`,
      async () => {
        const counts = await Promise.all(this.#hosts.map((host) => host.ask({ do: 'count' })));
        return { alive: Math.min(...counts.map(({ alive = 0 }) => alive)), at: Date.now() };
      },
      { ...limits, accept: ({ alive }) => alive >= members },
    );
    const inBalancer = until(
      `${fresh} agents in the balancer`,
      async () => {
        const applied = await this.#logged('applied', startedAt);
        return names.every((name) => applied.has(name)) && Math.max(...applied.values());
      },
      limits,
    );
    const [{ at: everywhereAt }, inBalancerAt] = await Promise.all([everywhere, inBalancer]);
    return { fresh, inBalancerMs: Number(inBalancerAt) - startedAt, everywhereMs: everywhereAt - startedAt };
  }

  /** Makes agents leave and rejoin in turn for the given time. All agents are running again afterwards. */
  async #churn(changes: Changes, { seconds, lanes }: StepOptions): Promise<void> {
    const endAt = performance.now() + seconds * 1_000;
    const waiting = this.#hosts.flatMap((host) => host.agents.map((agent) => ({ host, agent })));
    const lane = async () => {
      do {
        const next = waiting.shift();
        if (!next) return;
        const { host, agent } = next;
        const left = await host.ask({ do: 'leave', agent });
        await this.#follow('gone', agent, left.at, changes);
        const started = await host.ask({ do: 'start', agents: [agent] });
        await this.#follow('applied', agent, started.at, changes);
        waiting.push(next);
      } while (performance.now() < endAt);
    };
    await Promise.all(Array.from({ length: lanes }, lane));
  }

  async #follow(event: Event, agent: string, since: number, changes: Changes): Promise<void> {
    const limits = { limitMs: MISSED_AFTER_MS, everyMs: READ_EVERY_MS };
    try {
      const at = await until(
        `${event} of ${agent}`,
        async () => (await this.#logged(event, since)).get(agent),
        limits,
      );
      (event === 'gone' ? changes.leaveMs : changes.joinMs).push(at - since);
    } catch (error) {
      if (!(error instanceof TestkitError && error.code === 'NOT_FULFILLED')) throw error;
      changes.missed += 1;
    }
  }

  /** Returns when the balancer first logged the event for each node after `since`, in ms since the epoch. */
  async #logged(event: Event, since: number): Promise<Map<string, number>> {
    const times = new Map<string, number>();
    for (const line of await this.#balancer.container.logsJson('handler')) {
      const at = Date.parse(String(line['time']));
      const node = String(line['member']);
      if (line['event'] === event && at >= since && !times.has(node)) times.set(node, at);
    }
    return times;
  }

  async #serversUp(): Promise<string[]> {
    return (await this.#balancer.stats()).flatMap(({ server, status }) =>
      status.startsWith('UP') ? server : [],
    );
  }
}

function cpuTimesMs(): { busy: number; all: number } {
  const times = cpus().map((cpu) => cpu.times);
  const all = times.flatMap((each) => Object.values(each)).reduce((sum, ms) => sum + ms, 0);
  return { all, busy: all - times.reduce((sum, { idle }) => sum + idle, 0) };
}
