import type { NodeResponses } from '@rollcall/haproxy-handler';
import {
  type DesiredContainer,
  displayName,
  type Environment,
  type FoundContainer,
  liveBalancers,
} from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { readNodeResponses } from '../../state/balancer-state.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { badResponsesAdvice } from '../readiness/advice.ts';
import { logExcerpt } from '../readiness/log-excerpt.ts';
import { bootCheckVariables } from './boot-check.ts';
import { faultDetails, faultMessage } from './fault-text.ts';
import { ProbeWatch } from './probe-watch.ts';
import { judge, type Verdict } from './verdict.ts';

/** By balancer and node. */
type Counts = ReadonlyMap<string, NodeResponses>;

/** Judges new nodes by their responses: to clients, as the balancers count them, and to probes. */
export class ResponseWatch {
  readonly #old: readonly FoundContainer[];
  readonly #context: DeployContext;
  readonly #atStart: Counts;
  readonly #probes: ProbeWatch;
  /** The last counts of each node at each balancer. A balancer forgets a node that has left. */
  readonly #latest = new Map<string, NodeResponses>();
  /** By service, from the last check. */
  #verdicts = new Map<string | undefined, Verdict>();

  /** @param old the nodes that are about to be replaced, of any service */
  static async start(old: readonly FoundContainer[], context: DeployContext): Promise<ResponseWatch> {
    return new ResponseWatch(old, context, await readResponses(old, await context.read()));
  }

  private constructor(old: readonly FoundContainer[], context: DeployContext, atStart: Counts) {
    this.#old = old;
    this.#context = context;
    this.#atStart = atStart;
    this.#probes = new ProbeWatch(old, context);
  }

  /** Whether the watch has to go on, even if its time is over. */
  get isUndecided(): boolean {
    return this.#probes.isUndecided || [...this.#verdicts.values()].some((each) => each.isUndecided);
  }

  /** Call this before a new node is created. @returns variables for it */
  async bootCheck(next: Pick<DesiredContainer, 'spec' | 'imageId'>): Promise<Environment> {
    return await bootCheckVariables(next, this.#old, this.#context);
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
   * @param cluster a recent snapshot
   * @throws CliError `BAD_RESPONSES`
   */
  async check(nodes: readonly FoundContainer[], cluster: Cluster): Promise<void> {
    const previous = this.#verdicts;
    this.#verdicts = new Map();
    if (nodes.length === 0) return;
    // A later batch may reuse the name of a node that has left, and whose counts the balancer still has.
    const known = new Set([...this.#old, ...nodes].map(({ node }) => node));
    for (const [key, counts] of await readResponses(this.#old, cluster)) {
      if (known.has(counts.node)) this.#latest.set(key, counts);
    }
    for (const service of new Set(nodes.map((node) => node.service))) {
      const own = nodes.filter((node) => node.service === service);
      this.#verdicts.set(service, await this.#checkTraffic(own, previous.get(service)));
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
  async #checkTraffic(nodes: readonly FoundContainer[], previous: Verdict | undefined): Promise<Verdict> {
    const old = this.#old.filter(({ service }) => service === nodes[0]?.service);
    const readings = {
      oldAtStart: selectCounts(old, this.#atStart),
      old: selectCounts(old, this.#latest),
      new: selectCounts(nodes, this.#latest),
    };
    const verdict = judge(readings, this.#context.clock.now(), previous, this.#context.isRollback);
    const { fault } = verdict;
    if (!fault) return verdict;
    const failures = ({ urls, total }: NodeResponses) =>
      urls?.reduce((sum, each) => sum + (each.total[fault.kind] ?? 0), 0) ?? total.errors;
    const fresh = [...readings.new.values()].sort((a, b) => failures(b) - failures(a));
    const worst = nodes.find(({ node }) => node === fresh[0]?.node);
    if (!worst) return verdict;
    throw await this.#error(faultMessage(worst.service, fault), worst, faultDetails(fault, fresh));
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

/** Reads the counts of the services that have old nodes. The others have nothing to be compared with. */
async function readResponses(
  old: readonly FoundContainer[],
  { engine, containers }: Cluster,
): Promise<Counts> {
  const services = [...new Set(old.flatMap(({ service }) => service ?? []))];
  const entries = liveBalancers(containers).map(async (balancer) => {
    const responses = await readNodeResponses(engine, balancer, services);
    return responses.map((counts) => [`${balancer.id} ${counts.node}`, counts] as const);
  });
  return new Map((await Promise.all(entries)).flat());
}

function selectCounts(nodes: readonly FoundContainer[], counts: Counts): Counts {
  const names = new Set(nodes.map(({ node }) => node));
  return new Map([...counts].filter(([, { node }]) => names.has(node)));
}
