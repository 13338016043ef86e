import { type FoundContainer, liveBalancers } from '../../model/container.ts';
import type { DeployContext } from '../../state/context.ts';
import { type ProbeResult, type ProbeTarget, probe, probeTarget } from './probe.ts';
import { probedUrls } from './probe-plan.ts';

/**
 * A new node fails when this many probes of a URL fail in a row, while an old node passes three of five. For an app
 * that fails at random, at any rate, that happens by chance in fewer than 1 in 500 comparisons.
 */
const FAILURES_IN_A_ROW = 20;
const OLD_MAJORITY = 3;
/** After a first failure, so many are sent at once. */
const BURST = 5;

/** A URL that works on an old node and fails on a new one. */
export interface Regression {
  readonly node: FoundContainer;
  readonly failure: ProbeResult;
  readonly before: ProbeResult;
}

interface Pending {
  readonly node: FoundContainer;
  readonly target: ProbeTarget;
  readonly url: URL;
  failures: number;
}

/** Probes each new node with its routes, so that a broken release is noticed without any traffic. */
export class ProbeWatch {
  readonly #old: readonly FoundContainer[];
  readonly #context: Pick<DeployContext, 'engine' | 'read'>;
  readonly #seen = new Set<string>();
  readonly #pending = new Set<Pending>();
  /** By service and URL: a good response of an old node; undefined when it fails there, too. */
  readonly #baselines = new Map<string, Promise<ProbeResult | undefined>>();

  constructor(old: readonly FoundContainer[], context: Pick<DeployContext, 'engine' | 'read'>) {
    this.#old = old;
    this.#context = context;
  }

  /** Whether a probe has failed, and needs more attempts before it counts. */
  get isUndecided(): boolean {
    return this.#pending.size > 0;
  }

  /** Probes an old node now with the URLs of its successor, because it cannot be probed once it has stopped. */
  async takeBaseline({ service }: FoundContainer, successor: FoundContainer): Promise<void> {
    const { env = {} } = (await this.#context.engine.creation(successor.id)) ?? {};
    await Promise.all(probedUrls(env).map((url) => this.#baseline(service, url)));
  }

  /** Sends the next round of probes. @param nodes the new nodes that are in rotation */
  async check(nodes: readonly FoundContainer[]): Promise<Regression | undefined> {
    await Promise.all(nodes.filter(({ id }) => !this.#seen.has(id)).map((node) => this.#add(node)));
    const regressions = await Promise.all([...this.#pending].map((pending) => this.#retry(pending)));
    return regressions.find((each) => each !== undefined);
  }

  async #add(node: FoundContainer): Promise<void> {
    this.#seen.add(node.id);
    const target = await probeTarget(this.#context.engine, node);
    if (!target) return;
    for (const url of probedUrls(target.env)) this.#pending.add({ node, target, url, failures: 0 });
  }

  async #retry(pending: Pending): Promise<Regression | undefined> {
    const { node, target, url, failures } = pending;
    const results = await Promise.all(
      Array.from({ length: failures === 0 ? 1 : BURST }, () => this.#probe(target, url)),
    );
    const [failure] = results;
    const before = results.every((result) => result?.isError)
      ? await this.#baseline(node.service, url)
      : undefined;
    if (!failure || !before) {
      this.#pending.delete(pending);
      return undefined;
    }
    pending.failures += results.length;
    return pending.failures >= FAILURES_IN_A_ROW ? { node, failure, before } : undefined;
  }

  #baseline(service: string | undefined, url: URL): Promise<ProbeResult | undefined> {
    const key = `${service} ${url}`;
    const baseline = this.#baselines.get(key) ?? this.#probeOld(service, url);
    this.#baselines.set(key, baseline);
    return baseline;
  }

  async #probeOld(service: string | undefined, url: URL): Promise<ProbeResult | undefined> {
    // The nodes of the last batch run longest.
    for (const node of this.#old.filter((each) => each.service === service).reverse()) {
      const target = await probeTarget(this.#context.engine, node);
      if (!target) continue;
      const results = await Promise.all(
        Array.from({ length: 2 * OLD_MAJORITY - 1 }, () => this.#probe(target, url)),
      );
      const good = results.filter((result) => result?.isError === false);
      return good.length >= OLD_MAJORITY ? good[0] : undefined;
    }
    return undefined;
  }

  async #probe(target: ProbeTarget, url: URL): Promise<ProbeResult | undefined> {
    const { engine, read } = this.#context;
    const [balancer] = liveBalancers((await read()).containers);
    return balancer && (await probe(engine, balancer, target, url));
  }
}
