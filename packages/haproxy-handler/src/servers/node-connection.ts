import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import {
  type Blockage,
  checkIdentity,
  endAfter,
  type Identity,
  subscribeToHeartbeats,
} from '@rollcall/membership';
import { endpoint } from '../server.ts';

/** The addresses of a node and its app. */
export interface NodeAddress extends Identity {
  readonly address: string;
  /** The app's port. */
  readonly port: number;
  /** The port of the node's identity server; absent for nodes of an earlier Rollcall version. */
  readonly identityPort?: number;
}

/** Whether this balancer can reach a node. `why` is worded to follow the node's name. */
export type Reachability =
  | { readonly state: 'unknown' | 'reachable' }
  | { readonly state: 'blocked'; readonly why: string; readonly blockage: Blockage }
  | {
      readonly state: 'unreachable' | 'hung';
      readonly why: string;
      /** Its address does not even refuse connections, as when its host is down, so the open ones never close. */
      readonly isSilent?: boolean;
    };

/** The connection timeout for a node that is not known to be reachable. */
const CONNECT_TIMEOUT_MS = 1_000;
/**
 * The timeout for reconnecting to a reachable node. If the node is gone, another container can take its
 * address within a few hundred ms.
 */
const CONFIRM_MS = 100;
/** The retry interval while the app accepts connections but the node's identity server does not. */
const CONFIRM_EVERY_MS = 50;
const RETRY_MIN_MS = 25;
const RETRY_MAX_MS = 500;
const UNPROVEN_AFTER_MS = 3_000;

export interface NodeConnectionOptions {
  readonly onChange: (reachability: Reachability) => void;
  /** Called for each heartbeat, once `subscribe` was called. */
  readonly onHeartbeat: (blockage?: Blockage) => void;
  /** Called when an attempt to connect has finished, after which earlier heartbeats say nothing about the node. */
  readonly onAttempt: () => void;
  /** Called when a node is accepted without proof of its identity. */
  readonly onUnproven: (why: string) => void;
  /** When to accept a node whose app accepts connections, but whose identity port does not, as behind a firewall. */
  readonly unprovenAfterMs?: number;
}

/**
 * Verifies a node's identity and that its app accepts connections. It then holds a connection that closes
 * when the node exits, so that a container that reuses the address gets none of the node's requests.
 */
export class NodeConnection {
  readonly node: NodeAddress;
  readonly #options: NodeConnectionOptions;
  readonly #closing = new AbortController();
  #reachability: Reachability = { state: 'unknown' };
  #socket: Socket | undefined;
  /** Whether the node's identity has been verified. */
  #isProven = false;
  #isSubscribed = false;

  constructor(node: NodeAddress, options: NodeConnectionOptions) {
    this.node = node;
    this.#options = options;
    void this.#run();
  }

  get reachability(): Reachability {
    return this.#reachability;
  }

  /** Subscribes to the node's heartbeats, on this connection and on later ones. */
  subscribe(): void {
    if (this.#isSubscribed) return;
    this.#isSubscribed = true;
    if (this.#socket) subscribeToHeartbeats(this.#socket, this.#options.onHeartbeat);
  }

  close(): void {
    this.#closing.abort();
    this.#socket?.destroy();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const { unprovenAfterMs = UNPROVEN_AFTER_MS } = this.#options;
    const startedAt = performance.now();
    let retryMs = RETRY_MIN_MS;
    while (!signal.aborted) {
      const found = await this.#connect(performance.now() - startedAt >= unprovenAfterMs);
      if (signal.aborted) return;
      this.#update(found);
      this.#options.onAttempt();
      if (this.#socket && found.state === 'reachable') {
        retryMs = RETRY_MIN_MS;
        await closed(this.#socket);
        continue;
      }
      this.#socket?.destroy();
      if (found.state === 'reachable' && !this.#isProven) {
        // HAProxy's own check is enough, but a node that was only slow should still get its heartbeats watched.
        const socket = await this.#untilProven();
        if (!socket) return;
        await closed(socket);
        continue;
      }
      const ms = found.state === 'reachable' ? CONFIRM_EVERY_MS : retryMs;
      await pause(ms, undefined, { signal, ref: false }).catch(() => undefined);
      retryMs = Math.min(RETRY_MAX_MS, retryMs * 2);
    }
  }

  async #connect(mayBeUnproven: boolean): Promise<Reachability> {
    const { address, port, identityPort } = this.node;
    const wasReachable = this.#reachability.state === 'reachable';
    const timeoutMs = wasReachable ? CONFIRM_MS : CONNECT_TIMEOUT_MS;
    const [check, problem] = await Promise.all([
      identityPort === undefined
        ? undefined
        : checkIdentity(this.node, { address, port: identityPort }, timeoutMs),
      connectionProblem({ address, port }, timeoutMs),
    ]);
    this.#socket = undefined;
    if (check && 'connection' in check) this.#keep(check.connection);
    if (problem !== undefined) {
      const why = `does not accept connections at ${endpoint({ address, port })}: ${problem.message}`;
      return { state: 'unreachable', why, isSilent: !/^ECONN(REFUSED|RESET)$/.test(problem.code ?? '') };
    }
    if (!check || 'connection' in check) return { state: 'reachable' };
    // Its handler may have been killed. No other container can have taken both address and port so soon.
    if (wasReachable && !check.isAnotherNode) return { state: 'reachable' };
    if (!this.#isProven && !check.isAnotherNode) {
      if (!mayBeUnproven) return this.#reachability;
      this.#options.onUnproven(check.problem);
      return { state: 'reachable' };
    }
    const why = check.isAnotherNode ? 'another node responds there' : check.problem;
    return { state: 'unreachable', why: `was not found at ${address}: ${why}` };
  }

  /** @returns undefined if the node has no identity server, or once this connection is closed */
  async #untilProven(): Promise<Socket | undefined> {
    const { address, identityPort: port } = this.node;
    const { signal } = this.#closing;
    while (port !== undefined) {
      await pause(this.#options.unprovenAfterMs ?? UNPROVEN_AFTER_MS, undefined, {
        signal,
        ref: false,
      }).catch(() => undefined);
      if (signal.aborted) break;
      const check = await checkIdentity(this.node, { address, port }, CONNECT_TIMEOUT_MS);
      if ('connection' in check) return this.#keep(check.connection);
    }
    return undefined;
  }

  #keep(socket: Socket): Socket {
    this.#socket = socket;
    this.#isProven = true;
    if (this.#closing.signal.aborted) socket.destroy();
    else if (this.#isSubscribed) subscribeToHeartbeats(socket, this.#options.onHeartbeat);
    return socket;
  }

  #update(reachability: Reachability): void {
    const before = this.#reachability;
    this.#reachability = reachability;
    if (before.state !== reachability.state) this.#options.onChange(reachability);
  }
}

async function closed(socket: Socket): Promise<void> {
  if (!socket.closed) await once(socket, 'close').catch(() => undefined);
}

/** Why a connection fails; undefined when it is accepted. */
async function connectionProblem(
  { address, port }: { readonly address: string; readonly port: number },
  timeoutMs: number,
): Promise<NodeJS.ErrnoException | undefined> {
  const socket = connect({ host: address, port });
  const timer = endAfter(timeoutMs, socket);
  try {
    await once(socket, 'connect');
    return undefined;
  } catch (error) {
    return error as Error;
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}
