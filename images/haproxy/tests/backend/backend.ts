import { readFileSync } from 'node:fs';
import {
  type Answer,
  type Balancer,
  type Cluster,
  type ClusterNode,
  type RequestOptions,
  request,
  until,
} from '@rollcall/testkit';

const role = readFileSync(new URL('role.js', import.meta.url), 'utf8');

/** A long timeout, because the test decides when these requests complete. */
const LIMIT_MS = 300_000;

/** Sends a request that its node responds to only after `release()`. */
export function holdRequest(ha: Balancer, options: RequestOptions = {}): Promise<Answer> {
  return ha.get('/hold', { limitMs: LIMIT_MS, ...options });
}

/** A web node that the test controls over HTTP; see role.js. */
export class Backend {
  readonly node: ClusterNode;

  constructor(node: ClusterNode) {
    this.node = node;
  }

  static async start(cluster: Cluster, name: string): Promise<Backend> {
    const node = await cluster.web(name, {
      image: 'rollcall/base',
      files: { '/opt/rollcall/role/index.js': role },
      ports: [3000],
    });
    return new Backend(node);
  }

  get name(): string {
    return this.node.name;
  }

  /** Announces another state. */
  async announce(state: 'starting' | 'ready' | 'draining'): Promise<void> {
    await this.#command(`/announce?state=${state}`);
  }

  /** Announces that the node drains, and asks the balancer to drain it. @returns the balancer's answer */
  drain(): Promise<{ applied: boolean; inFlight: number; idle?: true }> {
    return this.#command('/drain');
  }

  /** Asks the balancer to answer when nothing is in flight. @returns the balancer's answer */
  idle(): Promise<{ idle: boolean; inFlight: number }> {
    return this.#command('/idle');
  }

  /** How many requests to `/hold` are open, completely received or not. */
  begun(): Promise<number> {
    return this.#command('/begun');
  }

  async untilBegun(count: number): Promise<void> {
    await until(`${count} requests begun at ${this.name}`, () => this.begun(), {
      accept: (begun) => begun === count,
    });
  }

  /** How many requests to `/hold` are completely received. */
  held(): Promise<number> {
    return this.#command('/held');
  }

  /** Waits until this many requests to `/hold` are completely received. */
  async untilHeld(count: number): Promise<void> {
    await until(`${count} requests held by ${this.name}`, () => this.held(), {
      accept: (held) => held === count,
    });
  }

  /**
   * Counts requests to `/break`, which close the connection without a response. `?node=NAME` limits that to
   * one node.
   */
  broken(): Promise<number> {
    return this.#command('/broken');
  }

  /** Sets how long it keeps idle connections. */
  async keepIdle(ms: number): Promise<void> {
    await this.#command(`/keep-idle?ms=${ms}`);
  }

  /** Responds to all held requests. */
  async release(): Promise<void> {
    await this.#command('/release');
  }

  async #command<T>(path: string): Promise<T> {
    const url = `http://127.0.0.1:${this.node.container.port(3000)}${path}`;
    return (await request(url, { limitMs: LIMIT_MS })).json<T>();
  }
}
