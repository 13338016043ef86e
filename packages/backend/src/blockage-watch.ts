import { isMachineBusy } from '@rollcall/handler';
import { type Blockage, HEARTBEAT_INTERVAL_MS, type OwnHeartbeats } from '@rollcall/membership';
import type { UnreadConnections } from './unread-connections.ts';

/** How long the app may ignore a health check. Both are shorter than the check's own timeout. */
const PATIENCE_MS = 1_500;
const BUSY_PATIENCE_MS = 4_500;

export interface BlockageWatchParts {
  readonly check: Blockage['check'];
  readonly heartbeats: OwnHeartbeats;
  readonly unread: () => Promise<UnreadConnections>;
}

/**
 * Reports in the heartbeats that the app does not even read its health check, as when its event loop is blocked. An app that
 * reads the check and responds late is only slow.
 */
export class BlockageWatch {
  readonly #parts: BlockageWatchParts;
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: BlockageWatchParts) {
    this.#parts = parts;
  }

  /** Balancers subscribe only if the service has another node that could take over. */
  get isActive(): boolean {
    return this.#parts.heartbeats.hasSubscribers;
  }

  checkBegan(): void {
    if (this.isActive && !this.#timer) this.#inspectIn(isMachineBusy() ? BUSY_PATIENCE_MS : PATIENCE_MS);
  }

  /** Call this when the app has reacted to a check. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#parts.heartbeats.report(undefined);
  }

  #inspectIn(ms: number): void {
    this.#timer = setTimeout(() => void this.#inspect(), ms).unref();
  }

  async #inspect(): Promise<void> {
    const { check, heartbeats, unread } = this.#parts;
    const timer = this.#timer;
    const { hasOwn, ports } = await unread();
    if (this.#timer !== timer) return;
    if (!hasOwn || !this.isActive) return this.clear();
    heartbeats.report({ check, unread: check === 'http' ? ports : [] });
    this.#inspectIn(HEARTBEAT_INTERVAL_MS);
  }
}
