import { builtInTemplate } from '@rollcall/haproxy-handler';
import { type Balancer, type Cluster, type ClusterNode, until } from '@rollcall/testkit';
import type { Failure } from './account/summary.ts';
import type { Window } from './account/window.ts';
import { type AppProbe, runPlainApp } from './app-probe.ts';
import type { Disturbance, Due } from './schedule.ts';

/** A node stops only while this many others serve. */
const MUST_STAY = 2;
/** Exact join times come from the logs, so faster polling would only take CPU time from the joins. */
const POLL_INTERVAL_MS = 250;
/** A baseline container runs after the first join and then at this interval, as it competes with joins for CPU. */
const JOINS_PER_PLAIN_RUN = 4;

/** Injects disturbances into a cluster, and records the time window of each. */
export class Disturber {
  readonly windows: Window[] = [];
  readonly failures: Failure[] = [];
  /** The times from `docker run` to the app's first response in a plain container, in ms. */
  readonly plainRuns: number[] = [];
  readonly #cluster: Cluster;
  readonly #balancers: readonly [Balancer, ...Balancer[]];
  readonly #probe: AppProbe;
  readonly #drainSeconds: number;
  /** The nodes that are in rotation and not being disturbed. */
  readonly #calm: ClusterNode[] = [];
  #nodes = 0;
  #templates = 0;

  constructor(
    cluster: Cluster,
    balancers: readonly [Balancer, ...Balancer[]],
    probe: AppProbe,
    drainSeconds: number,
  ) {
    this.#cluster = cluster;
    this.#balancers = balancers;
    this.#probe = probe;
    this.#drainSeconds = drainSeconds;
  }

  /** Adds a node and waits until all balancers send requests to it. */
  async join(): Promise<Window> {
    const from = Date.now();
    this.#nodes += 1;
    const env = { ROLLCALL_DRAIN_SECONDS: String(this.#drainSeconds) };
    const node = await this.#cluster.web(`s${this.#nodes}`, { env });
    // Poll the balancers first. Reading the node's status can require an exec, which would slow its startup.
    await this.#untilUp(node);
    const readyAt = await this.#untilServing(node, from);
    const until = Date.now();
    this.#calm.push(node);
    return { what: 'join', node: node.name, from, struckBy: until, until, readyAt };
  }

  /** Runs a disturbance to completion. It never rejects, so that one failure does not discard the other results. */
  async carryOut({ what, draw }: Due): Promise<void> {
    try {
      this.windows.push(await this.#carryOut(what, draw));
      // Measure the baseline under the same load, but not concurrently with the join.
      if (what === 'join') await this.#runPlainly();
    } catch (error) {
      this.failures.push({ what, why: error instanceof Error ? error.message : String(error) });
    }
  }

  async #runPlainly(): Promise<void> {
    const joins = this.windows.filter(({ what }) => what === 'join').length;
    if (joins % JOINS_PER_PLAIN_RUN !== 1) return;
    const from = Date.now();
    const container = await runPlainApp(this.#cluster);
    this.plainRuns.push((await this.#probe.firstAnswer(container)) - from);
    await container.kill();
  }

  async #carryOut(what: Disturbance, draw: number): Promise<Window> {
    const balancer = this.#balancers[Math.floor(draw * this.#balancers.length)] ?? this.#balancers[0];
    switch (what) {
      case 'join':
        return await this.join();
      case 'stop':
        return await this.#act(what, await this.#take(draw), ({ container }) =>
          container.stop({ timeoutSeconds: this.#drainSeconds + 5 }),
        );
      case 'kill': {
        const killed = await this.#act(what, await this.#take(draw), async ({ container }) => {
          await container.kill();
          await container.waitForExit();
        });
        await this.join();
        return { ...killed, until: Date.now() };
      }
      case 'crash app':
        return await this.#crash(what, await this.#take(draw), 'app');
      case 'crash node handler':
        return await this.#crash(what, await this.#take(draw), 'handler');
      case 'crash node serf':
        return await this.#crash(what, await this.#take(draw), 'serf');
      case 'crash balancer handler':
        return await this.#crash(what, balancer, 'handler');
      case 'crash balancer serf':
        return await this.#crash(what, balancer, 'serf');
      case 'crash haproxy':
        return await this.#crash(what, balancer, 'haproxy');
      case 'reload':
        return await this.#act(what, balancer, () => this.#changeTemplate(balancer));
    }
  }

  /** Waits until enough other nodes are serving, then reserves a node for one disturbance. */
  async #take(draw: number): Promise<ClusterNode> {
    return await until(`${MUST_STAY + 1} nodes in service`, () => {
      if (this.#calm.length <= MUST_STAY) return undefined;
      return this.#calm.splice(Math.floor(draw * this.#calm.length), 1)[0];
    });
  }

  async #act(
    what: Disturbance,
    node: ClusterNode,
    act: (node: ClusterNode) => Promise<unknown>,
  ): Promise<Window> {
    const from = Date.now();
    await act(node);
    const now = Date.now();
    const url = this.#balancerNamed(node.name)?.urlInside;
    return { what, node: node.name, ...(url !== undefined && { url }), from, struckBy: now, until: now };
  }

  async #crash(what: Disturbance, node: ClusterNode, service: string): Promise<Window> {
    const crashed = await this.#act(what, node, async () => {
      const before = await node.killService(service);
      // A signaled process can still accept connections until it has exited.
      await until(`${service} to exit on ${node.name}`, async () => (await node.pidOf(service)) !== before);
    });
    await until(`${service} of ${node.name} to come back`, async () => (await node.pidOf(service)) > 0);
    const balancer = this.#balancerNamed(node.name);
    if (balancer) {
      await until(`a response from ${node.name}`, () => balancer.get());
    } else {
      // Until then, the status predates the crash, and a stop would find no handler to drain the node.
      await until(`the handler of ${node.name} to see ${service} back`, async () => {
        const services = (await node.status())?.services ?? [];
        return services.some(({ name, up, since }) => name === service && up && since > crashed.from);
      });
      await this.#untilServing(node, service === 'app' ? crashed.from : 0);
      this.#calm.push(node);
    }
    return { ...crashed, until: Date.now() };
  }

  #balancerNamed(name: string): Balancer | undefined {
    return this.#balancers.find((balancer) => balancer.name === name);
  }

  async #changeTemplate(balancer: Balancer): Promise<void> {
    this.#templates += 1;
    const change = `# template ${this.#templates}`;
    await balancer.writeTemplate(`${builtInTemplate.text}${change}\n`);
    await until(`the changed template in haproxy.cfg of ${balancer.name}`, async () =>
      (await balancer.config()).includes(change),
    );
  }

  /**
   * Waits until the app has become ready after `since` and all balancers report the node as up. Either signal
   * alone could be stale.
   * @returns when the app became ready, in ms since the epoch
   */
  async #untilServing(node: ClusterNode, since: number): Promise<number> {
    const readyAt = await until(`the app of ${node.name} to be ready`, async () => {
      const status = (await node.status())?.roleStatus as
        | { app?: { ready: boolean; since: string } }
        | undefined;
      const readyAt = status?.app?.ready ? Date.parse(status.app.since) : 0;
      return readyAt > since ? readyAt : undefined;
    });
    await this.#untilUp(node);
    return readyAt;
  }

  async #untilUp({ name }: ClusterNode): Promise<void> {
    for (const balancer of this.#balancers) {
      const isUp = async () =>
        (await balancer.stats()).some(({ server, status }) => server === name && status === 'UP');
      await until(`${name} up on the stats page of ${balancer.name}`, isUp, { everyMs: POLL_INTERVAL_MS });
    }
  }
}
