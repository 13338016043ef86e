import { programCode } from '@rollcall/churn';
import { type Cluster, type TestContainer, until } from '@rollcall/testkit';

/** The JSON argument of the program in an agent host's container. */
export interface AgentHostOptions {
  /** Names of the agents: each is one node of the cluster. */
  readonly agents: readonly string[];
  readonly gossipKey: string;
  /** The balancer's host name. */
  readonly seed: string;
  /** The port of the program's HTTP control API. */
  readonly port: number;
}

/** A command for that program, sent as the JSON body of a POST. */
export type AgentRequest =
  /** Starts these agents concurrently, after waiting for any that are still exiting. */
  | { readonly do: 'start'; readonly agents: readonly string[] }
  /** Makes an agent leave gracefully, as it does when its node is stopped. */
  | { readonly do: 'leave'; readonly agent: string }
  /** Counts the live members that each running agent sees. */
  | { readonly do: 'count' };

export interface AgentAnswer {
  /** When the command was executed, in ms since the epoch. */
  readonly at: number;
  /** For `count`, the lowest number of live members that any agent sees. */
  readonly alive?: number;
}

const PORT = 8_000;

/** A container with many Serf agents, each a node of the cluster. */
export class AgentHost {
  readonly agents: readonly string[];
  readonly #container: TestContainer;

  private constructor(agents: readonly string[], container: TestContainer) {
    this.agents = agents;
    this.#container = container;
  }

  /** Starts the container, but not its agents. @param seed the balancer's host name */
  static async open(
    { stage, network, gossipKey }: Cluster,
    agents: readonly string[],
    seed: string,
  ): Promise<AgentHost> {
    const options: AgentHostOptions = { agents, gossipKey, seed, port: PORT };
    const container = await stage.run({
      image: 'rollcall/base',
      cmd: ['node', '/bench/agents.mjs', JSON.stringify(options)],
      files: { '/bench/agents.mjs': await programCode('@rollcall/bench/agents') },
      network,
    });
    const host = new AgentHost(agents, container);
    await until('the agent host to respond', () => host.ask({ do: 'start', agents: [] }));
    return host;
  }

  /** @throws Error with the host's error message, or with its log if it does not respond */
  async ask(request: AgentRequest): Promise<AgentAnswer> {
    const url = `http://${this.#container.address}:${PORT}/`;
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(request) }).catch(
      async (cause) => {
        throw new Error(`the agent host is not responding:\n${await this.#container.logs()}`, {
          cause,
        });
      },
    );
    if (!response.ok) throw new Error(`the agent host: ${await response.text()}`);
    return (await response.json()) as AgentAnswer;
  }
}
