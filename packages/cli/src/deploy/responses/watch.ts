import type { NodeResponses, ResponseCount } from '@rollcall/haproxy-handler';
import { readBalancerState } from '../../cluster/balancer-state.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { displayName, type FoundContainer, liveBalancers } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { DeployContext } from '../context.ts';
import { badResponsesAdvice } from '../readiness/advice.ts';
import { logExcerpt } from '../readiness/log-excerpt.ts';
import { isClearlyWorse, type Samples, sum } from './compare.ts';
import { ProbeWatch } from './probe-watch.ts';

const EXAMPLES_MAX = 5;

/** Judges new nodes by their responses: to clients, as the balancers count them, and to probes. */
export class ResponseWatch {
  readonly #old: readonly FoundContainer[];
  readonly #context: DeployContext;
  readonly #atStart: readonly NodeResponses[];
  readonly #probes: ProbeWatch;
  /** The last counts of each node at each balancer. A balancer forgets a node that has left. */
  readonly #latest = new Map<string, NodeResponses>();

  /** @param old the nodes that are about to be replaced, of any service */
  static async start(old: readonly FoundContainer[], context: DeployContext): Promise<ResponseWatch> {
    return new ResponseWatch(old, context, await readResponses(await context.read()));
  }

  private constructor(
    old: readonly FoundContainer[],
    context: DeployContext,
    atStart: ReadonlyMap<string, NodeResponses>,
  ) {
    this.#old = old;
    this.#context = context;
    this.#atStart = [...atStart.values()];
    this.#probes = new ProbeWatch(old, context);
  }

  /** Whether the watch has to go on, even if its time is over. */
  get isUndecided(): boolean {
    return this.#probes.isUndecided;
  }

  /** Call this before old nodes stop for successors that have not started yet. */
  async probeBeforeStop(
    old: readonly FoundContainer[],
    successors: readonly FoundContainer[],
  ): Promise<void> {
    const [[predecessor], [successor]] = [old, successors];
    if (predecessor && successor) await this.#probes.takeBaseline(predecessor, successor);
  }

  /**
   * @param nodes the new nodes that are in rotation
   * @param cluster a current snapshot
   * @throws CliError `BAD_RESPONSES`
   */
  async check(nodes: readonly FoundContainer[], cluster: Cluster): Promise<void> {
    if (nodes.length === 0) return;
    // A later batch may reuse the name of a node that has left, and whose counts the balancer still has.
    const known = new Set([...this.#old, ...nodes].map(({ node }) => node));
    for (const [key, counts] of await readResponses(cluster)) {
      if (known.has(counts.node)) this.#latest.set(key, counts);
    }
    for (const service of new Set(nodes.map((node) => node.service))) {
      await this.#checkTraffic(nodes.filter((node) => node.service === service));
    }
    const regression = await this.#probes.check(nodes);
    if (!regression) return;
    const { node, failure, before } = regression;
    throw await this.#error(`${displayName(node)} fails a request that the old nodes serve`, node, [
      `New: ${failure.text}`,
      `Old: ${before.text}`,
    ]);
  }

  /** @param nodes the new nodes of one service */
  async #checkTraffic(nodes: readonly FoundContainer[]): Promise<void> {
    const old = this.#old.filter(({ service }) => service === nodes[0]?.service);
    const latest = [...this.#latest.values()];
    const fresh = selectCounts(nodes, latest).sort((a, b) => b.total.errors - a.total.errors);
    const samples = buildSamples(selectCounts(old, this.#atStart), selectCounts(old, latest), fresh);
    const worst = nodes.find(({ node }) => node === fresh[0]?.node);
    if (!worst || !isClearlyWorse(samples)) return;
    const [now, before] = [samples.new, sum([samples.before, samples.old])].map(errorsText);
    const examples = [...new Set(fresh.flatMap(({ failing }) => failing))].slice(0, EXAMPLES_MAX);
    throw await this.#error(
      `the new nodes of ${worst.service} responded with 5xx to ${now}, the old ones to ${before}`,
      worst,
      ['Requests that failed:', ...examples.map((example) => `  ${example.replace(/\p{Cc}/gu, '?')}`)],
    );
  }

  async #error(message: string, node: FoundContainer, details: readonly string[]): Promise<CliError> {
    const advice = [
      ...details,
      ...(await logExcerpt(node, this.#context.engine)),
      badResponsesAdvice(node.spec),
    ];
    return new CliError('BAD_RESPONSES', message, { advice });
  }
}

/** By balancer and node. Balancers of earlier releases have no such counts, which leaves the probes. */
async function readResponses({ engine, containers }: Cluster): Promise<Map<string, NodeResponses>> {
  const entries = liveBalancers(containers).map(async (balancer) => {
    const { responses = [] } = (await readBalancerState(engine, balancer)) ?? {};
    return responses.map((counts) => [`${balancer.id} ${counts.node}`, counts] as const);
  });
  return new Map((await Promise.all(entries)).flat());
}

function selectCounts(nodes: readonly FoundContainer[], counts: readonly NodeResponses[]): NodeResponses[] {
  const names = new Set(nodes.map(({ node }) => node));
  return counts.filter(({ node }) => names.has(node));
}

function buildSamples(
  oldAtStart: readonly NodeResponses[],
  oldNow: readonly NodeResponses[],
  fresh: readonly NodeResponses[],
): Samples {
  const totalOf = (counts: readonly NodeResponses[]) => sum(counts.map(({ total }) => total));
  const [first, last] = [totalOf(oldAtStart), totalOf(oldNow)];
  // The counts go down when a node has left or a balancer has restarted.
  const responses = Math.max(0, last.responses - first.responses);
  const errors = Math.min(responses, Math.max(0, last.errors - first.errors));
  return {
    before: sum(oldAtStart.map(({ recent }) => recent)),
    old: { responses, errors },
    new: totalOf(fresh),
  };
}

function errorsText({ responses, errors }: ResponseCount): string {
  return `${errors} of ${responses} requests`;
}
