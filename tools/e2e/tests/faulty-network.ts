import { type ClusterNode, type Stage, type TestContainer, withPackages } from '@rollcall/testkit';

/** Rules for a node's incoming and outgoing packets: statements of nft(8). */
interface Fault {
  /** Unique among the active faults of a node. */
  readonly name: string;
  readonly in: readonly string[];
  readonly out: readonly string[];
}

/** Drops all packets between the node and the others. */
export function cutOffFrom(others: readonly ClusterNode[]): Fault {
  return {
    name: 'cut_off',
    in: [`ip saddr ${addresses(others)} counter drop`],
    out: [`ip daddr ${addresses(others)} counter drop`],
  };
}

/** Drops all packets from and to this port, TCP and UDP, on both sides. */
export function closedPort(port: number): Fault {
  const rules = [`th sport ${port} counter drop`, `th dport ${port} counter drop`];
  return { name: `port_${port}`, in: rules, out: rules };
}

/** Drops this percentage of the packets from the others, at random. */
export function losing(percent: number, others: readonly ClusterNode[]): Fault {
  return {
    name: 'loss',
    in: [`ip saddr ${addresses(others)} numgen random mod 100 < ${percent} counter drop`],
    out: [],
  };
}

const addresses = (nodes: readonly ClusterNode[]) =>
  `{ ${nodes.map(({ container }) => container.address).join(', ')} }`;

/** Applies faults inside the network namespaces of the nodes' containers. */
export class FaultyNetwork {
  readonly #stage: Stage;
  readonly #image: string;
  /** A container with nft in each node's network namespace, which the node itself may not change. */
  readonly #helpers = new Map<ClusterNode, Promise<TestContainer>>();

  static async open(stage: Stage): Promise<FaultyNetwork> {
    const image = await stage.image(
      'nft',
      `${withPackages(['nftables'])}
CMD ["sleep", "infinity"]`,
    );
    return new FaultyNetwork(stage, image);
  }

  private constructor(stage: Stage, image: string) {
    this.#stage = stage;
    this.#image = image;
  }

  /** Runs an action while each of these nodes has its fault. Removes the faults even when the action fails. */
  async during(
    faults: readonly (readonly [ClusterNode, Fault])[],
    action: () => Promise<unknown>,
  ): Promise<void> {
    const [first, ...rest] = faults;
    if (first === undefined) return void (await action());
    const [node, fault] = first;
    await this.#nft(node, ruleset(fault));
    try {
      await this.during(rest, action);
    } finally {
      await this.#nft(node, `delete table inet ${fault.name}`);
    }
  }

  /** How many packets a fault has dropped at a node. */
  async dropped(node: ClusterNode, { name }: Fault): Promise<number> {
    const counters = await this.#nft(node, `list table inet ${name}`);
    return [...counters.matchAll(/packets (\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
  }

  async #nft(node: ClusterNode, commands: string): Promise<string> {
    const helper = await this.#helperOf(node);
    const { exitCode, stdout, stderr } = await helper.exec(['nft', commands]);
    if (exitCode !== 0) throw new Error(`nft on ${node.name}: ${stderr}`);
    return stdout;
  }

  async #helperOf(node: ClusterNode): Promise<TestContainer> {
    const helper =
      this.#helpers.get(node) ??
      this.#stage.run({
        image: this.#image,
        network: `container:${node.container.id}`,
        capAdd: ['NET_ADMIN'],
      });
    this.#helpers.set(node, helper);
    return await helper;
  }
}

function ruleset({ name, ...rules }: Fault): string {
  return `table inet ${name} {
    chain in {
      type filter hook input priority 0
      ${rules.in.join('\n')}
    }
    chain out {
      type filter hook output priority 0
      ${rules.out.join('\n')}
    }
  }`;
}
