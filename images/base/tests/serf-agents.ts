import {
  type AgentSettings,
  agentConfig,
  Cluster,
  type ClusterOptions,
  type Log,
  SerfClient,
  type Tags,
} from '@rollcall/membership';
import { Stage, type TestContainer, until } from '@rollcall/testkit';

/** Used for its serf and s6 only: the container's command replaces the image's services. */
const IMAGE = 'rollcall/base';
const SCANDIR = '/scan';
const FIRST_RPC_PORT = 7373;
const FIRST_GOSSIP_PORT = 7946;
const RPC_AUTH = 'the tests only';
// s6 starts it in the service's directory.
const RUN = '#!/bin/sh\nexec 2>&1\nexec serf agent -config-file serf.json\n';

export interface TestAgent {
  readonly settings?: Partial<AgentSettings>;
  /** Serf's own configuration; it overrides what Rollcall gives an agent. */
  readonly serf?: Readonly<Record<string, unknown>>;
}

/**
 * Real Serf agents, supervised by s6 in one container. They share an address and differ in their ports, which are
 * published to the tests.
 */
export class SerfAgents {
  readonly #stage: Stage;
  readonly #container: TestContainer;
  readonly #services: readonly string[];
  readonly #open: { close(): unknown }[] = [];

  private constructor(stage: Stage, container: TestContainer, services: readonly string[]) {
    this.#stage = stage;
    this.#container = container;
    this.#services = services;
  }

  /** Prepares agents without starting them. The key is the name of the agent's service and, by default, of its node. */
  static async open(name: string, agents: Readonly<Record<string, TestAgent>>): Promise<SerfAgents> {
    const services = Object.keys(agents);
    const stage = await Stage.open(name);
    const files = Object.entries(agents).flatMap(([service, agent], index) => [
      [`${SCANDIR}/${service}/run`, { content: RUN, mode: 0o755 }],
      [`${SCANDIR}/${service}/serf.json`, JSON.stringify(configOf(service, index, agent))],
      [`${SCANDIR}/${service}/down`, ''],
    ]);
    const container = await stage.run({
      image: IMAGE,
      // s6 writes its state to the service directories, which belong to root.
      user: '0',
      cmd: ['s6-svscan', SCANDIR],
      ports: services.map((_, index) => FIRST_RPC_PORT + index),
      files: Object.fromEntries(files),
    });
    return new SerfAgents(stage, container, services);
  }

  /** `ip:port` at which other agents reach this one. */
  gossipAddress(service: string): string {
    return `${this.#container.address}:${FIRST_GOSSIP_PORT + this.#indexOf(service)}`;
  }

  rpc(service: string): ClusterOptions['rpc'] {
    const port = this.#container.port(FIRST_RPC_PORT + this.#indexOf(service));
    return { host: '127.0.0.1', port, authKey: RPC_AUTH };
  }

  /** Resolves when the agents respond. */
  async start(...services: string[]): Promise<void> {
    for (const service of services) await this.#control('-u', service);
    for (const service of services) {
      const client = await until(`the agent ${service} to respond`, () =>
        SerfClient.connect(this.rpc(service)),
      );
      await client.close();
    }
  }

  /** Stops the agent with SIGINT, as a node does, so that it leaves the cluster. */
  async leave(service: string): Promise<void> {
    await this.#control('-Oi', service);
  }

  /** Kills the agent; it stays down. */
  async kill(service: string): Promise<void> {
    await this.#kill('-Ok', service);
  }

  /** Kills the agent; s6 restarts it. */
  async crash(service: string): Promise<void> {
    await this.#kill('-k', service);
  }

  /** The cluster as this agent's node sees it. Closed with the agents. */
  cluster(service: string, { seeds = [], tags }: { seeds?: readonly string[]; tags?: Tags } = {}): Cluster {
    const cluster = Cluster.open({
      node: service,
      rpc: this.rpc(service),
      seeds,
      log: silent,
      // Not every engine lets the host reach a container's address.
      isReachable: async () => true,
    });
    this.#open.push(cluster);
    // Rejects when the test is over before the agent has started.
    if (tags) cluster.setTags(tags).catch(() => {});
    return cluster;
  }

  /** A connection to the agent. Closed with the agents. */
  async client(service: string): Promise<SerfClient> {
    const client = await SerfClient.connect(this.rpc(service));
    this.#open.push(client);
    return client;
  }

  async logs(): Promise<string> {
    return await this.#container.logs();
  }

  async close(): Promise<void> {
    await Promise.all(this.#open.splice(0).map((item) => item.close()));
    await this.#stage.close();
  }

  /** Resolves when the process is gone: `s6-svc` exits before s6 has sent the signal. */
  async #kill(option: string, service: string): Promise<void> {
    const client = await this.client(service);
    await this.#control(option, service);
    await client.closed;
  }

  async #control(option: string, service: string): Promise<void> {
    const command = ['s6-svc', option, `${SCANDIR}/${service}`];
    // s6-svscan may not have seen its services yet.
    await until(
      `s6-svc ${option} ${service}`,
      async () => (await this.#container.exec(command)).exitCode === 0,
    );
  }

  #indexOf(service: string): number {
    const index = this.#services.indexOf(service);
    if (index < 0) throw new Error(`there is no agent "${service}"`);
    return index;
  }
}

function configOf(service: string, index: number, { settings, serf }: TestAgent): object {
  const rpcPort = FIRST_RPC_PORT + index;
  const config = agentConfig({
    name: service,
    gossipPort: FIRST_GOSSIP_PORT + index,
    rpcPort,
    rpcAuth: RPC_AUTH,
    logLevel: 'DEBUG',
    ...settings,
  });
  // A published port does not reach loopback.
  return { ...config, rpc_addr: `0.0.0.0:${rpcPort}`, ...serf };
}

const silent: Log = { debug() {}, info() {}, warn() {}, error() {} };
