import { isMachineBusy } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import type { EndedRequest } from '../requests/request-line.ts';
import { Heartbeats } from './heartbeats.ts';
import { type NodeAddress, NodeConnection, type Reachability } from './node-connection.ts';

const CHECK_INTERVAL_MS = 200;
const HUNG: Reachability = { state: 'hung', why: 'has stopped sending heartbeats' };

type FollowedNode = NodeAddress & { readonly backend: string };

/** The reachability of the nodes. */
export interface ReachabilityOfNodes {
  /** Replaces the nodes to check, by name. */
  follow(nodes: ReadonlyMap<string, FollowedNode>): void;
  /** Undefined for a node that is not checked. */
  of(node: string): Reachability | undefined;
}

export interface NodeConnectionsOptions {
  readonly onChange: (node: string, reachability: Reachability) => void;
  readonly log: Log;
}

/** Keeps a connection to each node that should get requests. */
export class NodeConnections implements ReachabilityOfNodes {
  readonly #options: NodeConnectionsOptions;
  readonly #connections = new Map<string, NodeConnection>();
  readonly #heartbeats = new Heartbeats();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: NodeConnectionsOptions) {
    this.#options = options;
  }

  follow(nodes: ReadonlyMap<string, FollowedNode>): void {
    for (const [name, connection] of this.#connections) {
      const node = nodes.get(name);
      if (node && isSame(node, connection.node)) continue;
      connection.close();
      this.#connections.delete(name);
      this.#heartbeats.forget(name);
    }
    const counts = new Map<string, number>();
    for (const { backend } of nodes.values()) counts.set(backend, (counts.get(backend) ?? 0) + 1);
    for (const [name, node] of nodes) {
      if (!this.#connections.has(name)) this.#connections.set(name, this.#open(node));
      // The only node of a backend stays in rotation anyway.
      if (counts.get(node.backend) !== 1) this.#connections.get(name)?.subscribe();
    }
  }

  of(node: string): Reachability | undefined {
    const found = this.#connections.get(node)?.reachability;
    return found?.state === 'reachable' && this.#heartbeats.isHung(node) ? HUNG : found;
  }

  /** The nodes whose heartbeats are watched, sorted. */
  get watched(): readonly string[] {
    return this.#heartbeats.nodes;
  }

  /** Counts a response as a sign of life. An error status may come from HAProxy, such as 400 when the client gives up. */
  requestEnded({ node, status, ms }: EndedRequest): void {
    if (status >= 100 && status < 400) this.#heartbeats.responded(node, performance.now() - ms);
  }

  close(): void {
    this.follow(new Map());
  }

  #checkSoon(): void {
    // If this process was busy, heartbeats may have arrived meanwhile. They are read before `setImmediate`.
    this.#timer ??= setTimeout(() => setImmediate(() => this.#check()), CHECK_INTERVAL_MS).unref();
  }

  #check(): void {
    this.#timer = undefined;
    if (this.#heartbeats.isEmpty) return;
    for (const name of this.#heartbeats.check(performance.now(), isMachineBusy)) this.#report(name);
    this.#checkSoon();
  }

  #report(name: string): void {
    const found = this.of(name);
    if (found) this.#options.onChange(name, found);
  }

  #open(node: FollowedNode): NodeConnection {
    const { onChange, log } = this.#options;
    const { name, backend, address, identityPort } = node;
    return new NodeConnection(node, {
      onChange: (reachability) => onChange(name, reachability),
      onHeartbeat: () => {
        if (this.#heartbeats.beat(name, backend, performance.now())) this.#report(name);
        this.#checkSoon();
      },
      onAttempt: () => {
        const wasHung = this.of(name) === HUNG;
        this.#heartbeats.forget(name);
        if (wasHung) this.#report(name);
      },
      onUnproven: (why) =>
        log.warn(
          { member: name, address, port: identityPort, reason: why },
          `${name} receives requests although its identity could not be verified: port ${identityPort} of its container is not responding; open it in the firewalls between hosts`,
        ),
    });
  }
}

function isSame(one: NodeAddress, other: NodeAddress): boolean {
  return (
    one === other ||
    (one.boot === other.boot &&
      one.address === other.address &&
      one.port === other.port &&
      one.identityPort === other.identityPort)
  );
}
