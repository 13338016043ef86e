import { isMachineBusy } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import type { EndedRequest } from '../requests/request-line.ts';
import { byBackend } from './by-backend.ts';
import { differences } from './differences.ts';
import { Heartbeats } from './heartbeats.ts';
import { type NodeAddress, NodeConnection, type Reachability } from './node-connection.ts';

const CHECK_INTERVAL_MS = 200;
const HUNG: Reachability = { state: 'hung', why: 'has stopped sending heartbeats' };

type FollowedNode = NodeAddress & { readonly backend: string };

export interface ReachabilityOfNodes {
  /** Replaces the nodes to check, which are sorted by name. */
  follow(nodes: readonly FollowedNode[]): void;
  /** Undefined for a node that is not checked. */
  of(node: string): Reachability | undefined;
  /** Whether a node reports a blocked app. Under load, `of` shows that only some seconds later. */
  reportsBlockage(node: string): boolean;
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
  #followed: readonly FollowedNode[] = [];
  /** The nodes whose connections may lack a subscription to heartbeats. */
  readonly #unsubscribed = new Set<FollowedNode>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: NodeConnectionsOptions) {
    this.#options = options;
  }

  follow(nodes: readonly FollowedNode[]): void {
    const { had, has } = differences(this.#followed, nodes);
    this.#followed = nodes;
    const successors = new Map(has.map((node) => [node.name, node]));
    for (const node of had) {
      this.#unsubscribed.delete(node);
      const successor = successors.get(node.name);
      if (successor && isSame(successor, node)) continue;
      this.#connections.get(node.name)?.close();
      this.#connections.delete(node.name);
      this.#heartbeats.forget(node.name);
    }
    for (const node of has) {
      if (!this.#connections.has(node.name)) this.#connections.set(node.name, this.#open(node));
      this.#unsubscribed.add(node);
    }
    const backends = byBackend(nodes);
    for (const node of this.#unsubscribed) {
      // The only node of a backend stays in rotation anyway.
      if (backends.get(node.backend)?.length === 1) continue;
      this.#connections.get(node.name)?.subscribe();
      this.#unsubscribed.delete(node);
    }
  }

  of(node: string): Reachability | undefined {
    const found = this.#connections.get(node)?.reachability;
    if (found?.state !== 'reachable') return found;
    if (this.#heartbeats.isHung(node)) return HUNG;
    const blockage = this.#heartbeats.blockageOf(node);
    return blockage
      ? { state: 'blocked', why: 'has an app that has stopped reading requests', blockage }
      : found;
  }

  reportsBlockage(node: string): boolean {
    return this.#heartbeats.reportsBlockage(node);
  }

  /** The nodes whose heartbeats are watched, sorted. */
  get watched(): readonly string[] {
    return this.#heartbeats.nodes;
  }

  /** Counts a response as a sign of life. An error status may come from HAProxy, such as 400 when the client gives up. */
  requestEnded({ node, status, ms }: EndedRequest): void {
    if (status < 100 || status >= 400) return;
    const now = performance.now();
    this.#heartbeats.responded(node, now - ms);
    this.#heartbeats.completed(node, now);
  }

  close(): void {
    this.follow([]);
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
      onHeartbeat: (blockage) => {
        if (this.#heartbeats.beat(name, backend, performance.now(), blockage)) this.#report(name);
        this.#checkSoon();
      },
      onAttempt: () => {
        const wasHung = ['hung', 'blocked'].includes(this.of(name)?.state ?? '');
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
    one.boot === other.boot &&
    one.address === other.address &&
    one.port === other.port &&
    one.identityPort === other.identityPort
  );
}
