import { isDeepStrictEqual } from 'node:util';
import { type Blockage, HEARTBEAT_INTERVAL_MS } from '@rollcall/membership';

/** Three heartbeats are missing by then. A lost packet is resent twice within this time. */
const TIMEOUT_MIN_MS = 1_100;
const TIMEOUT_MAX_MS = 5_000;
/** A longer gap between two heartbeats, or between two checks, is a sign of overload. */
const LATE_MS = 2 * HEARTBEAT_INTERVAL_MS;
/** After such a gap, the timeout is a multiple of it for a while. */
const TIMEOUT_PER_GAP = 3;
const GAP_MEMORY_MS = 30_000;

/** The times at which a recurring event happened, as far as they matter for the timeout. */
class Rhythm {
  lastAt: number;
  /** Since when no gap has exceeded the shortest timeout. */
  steadySince: number;
  #gap = { ms: 0, until: 0 };

  constructor(now: number) {
    this.lastAt = now;
    this.steadySince = now;
  }

  record(now: number): void {
    const ms = now - this.lastAt;
    this.lastAt = now;
    if (ms > TIMEOUT_MIN_MS) this.steadySince = now;
    if (ms > LATE_MS && ms >= this.longestGap(now)) this.#gap = { ms, until: now + GAP_MEMORY_MS };
  }

  longestGap(now: number): number {
    return now < this.#gap.until ? this.#gap.ms : 0;
  }
}

interface WatchedNode {
  readonly backend: string;
  readonly heartbeats: Rhythm;
  /** The latest time at which its app is known to have been running. */
  respondedAt: number;
  isHung: boolean;
  /** When its app last completed a response. */
  completedAt: number;
  /** What its latest heartbeat reported, and that report once it is believed. */
  reported: Blockage | undefined;
  blockage?: Blockage | undefined;
}

/**
 * Decides from heartbeats which nodes hang. It does no I/O, and all times are in ms on one monotonic clock.
 *
 * Silence alone proves little, because an overloaded machine delays everything on it. A node hangs only if it is silent
 * while another node of its backend has been steady for a whole timeout. So nodes that stall together all stay, and the first
 * of them to recover does not displace the others.
 *
 * The same applies to a node that reports a blocked app. An app that still completes responses is only busy.
 */
export class Heartbeats {
  /** Only nodes that have sent a heartbeat. */
  readonly #nodes = new Map<string, WatchedNode>();
  #checks: Rhythm | undefined;

  get isEmpty(): boolean {
    return this.#nodes.size === 0;
  }

  get nodes(): string[] {
    return [...this.#nodes.keys()].sort();
  }

  isHung(name: string): boolean {
    return this.#nodes.get(name)?.isHung ?? false;
  }

  reportsBlockage(name: string): boolean {
    return this.#nodes.get(name)?.reported !== undefined;
  }

  blockageOf(name: string): Blockage | undefined {
    return this.#nodes.get(name)?.blockage;
  }

  /** Records a heartbeat. @returns whether it changes `isHung` or `blockageOf` */
  beat(name: string, backend: string, now: number, reported?: Blockage): boolean {
    const node = this.#nodes.get(name);
    if (!node) {
      this.#nodes.set(name, {
        backend,
        heartbeats: new Rhythm(now),
        respondedAt: now,
        completedAt: now,
        reported,
        isHung: false,
      });
      return false;
    }
    const hasChanged =
      node.isHung || (node.blockage !== undefined && !isDeepStrictEqual(node.blockage, reported));
    node.heartbeats.record(now);
    node.isHung = false;
    node.reported = reported;
    node.blockage &&= reported;
    return hasChanged;
  }

  /** Records that a node's app responded to a request that began at this time. Such a node stays even if its handler stalls. */
  responded(name: string, requestedAt: number): void {
    const node = this.#nodes.get(name);
    if (node && requestedAt > node.respondedAt) node.respondedAt = requestedAt;
  }

  completed(name: string, now: number): void {
    const node = this.#nodes.get(name);
    if (node) node.completedAt = now;
  }

  forget(name: string): void {
    this.#nodes.delete(name);
    if (this.isEmpty) this.#checks = undefined;
  }

  /**
   * Must be called more often than heartbeats arrive, unless `isEmpty`.
   *
   * @param isMachineBusy is only called when a node is late
   * @returns the nodes that have begun to hang or to count as blocked since the last call
   */
  check(now: number, isMachineBusy: () => boolean): string[] {
    this.#checks ??= new Rhythm(now);
    this.#checks.record(now);
    const silence = ({ heartbeats, respondedAt }: WatchedNode) =>
      now - Math.max(heartbeats.lastAt, respondedAt);
    const late = [...this.#nodes].filter(([, node]) => !node.isHung && silence(node) > TIMEOUT_MIN_MS);
    const reporting = [...this.#nodes].filter(([, node]) => node.reported && !node.blockage);
    if (late.length === 0 && reporting.length === 0) return [];

    const least = isMachineBusy() ? TIMEOUT_MAX_MS : TIMEOUT_MIN_MS;
    const ownGap = this.#checks.longestGap(now);
    const timeout = ({ heartbeats }: WatchedNode) => {
      const gap = Math.max(ownGap, heartbeats.longestGap(now));
      return Math.min(TIMEOUT_MAX_MS, Math.max(least, TIMEOUT_PER_GAP * gap));
    };
    const isSteady = (node: WatchedNode) =>
      !node.reported &&
      now - node.heartbeats.lastAt <= LATE_MS &&
      now - node.heartbeats.steadySince >= timeout(node);
    const steadyBackends = new Set([...this.#nodes.values()].filter(isSteady).map(({ backend }) => backend));
    const hung = late.filter(([, node]) => silence(node) > timeout(node) && steadyBackends.has(node.backend));
    for (const [, node] of hung) node.isHung = true;
    const blocked = reporting.filter(
      ([, node]) => now - node.completedAt > timeout(node) && steadyBackends.has(node.backend),
    );
    for (const [, node] of blocked) node.blockage = node.reported;
    return [...hung, ...blocked].map(([name]) => name);
  }
}
