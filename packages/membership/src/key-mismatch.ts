import type { Log } from './log.ts';

/**
 * The errors that an agent reports for a peer with a different key (memberlist's net.go and security.go).
 * Each text means the same on the joining side and the receiving side.
 */
const DIFFERENCES: readonly (readonly [error: string, difference: string])[] = [
  ['No installed keys could decrypt', 'has a different gossip key'],
  ['Remote state is encrypted and encryption is not configured', 'has a gossip key, but this node has none'],
  ['Encryption is configured but remote state is not encrypted', 'has no gossip key, but this node has one'],
];

/**
 * The maximum number of nodes to warn about. Each gets one warning, whereas the agent logs several a second.
 */
const MAX_WARNINGS = 100;

/** Detects nodes with a different gossip key, regardless of which side initiated the join. */
export class KeyMismatch {
  readonly #log: Log;
  readonly #warned = new Set<string>();

  constructor(log: Log) {
    this.#log = log;
  }

  /**
   * @param address `host:port` of the other node
   * @param error the agent's error for the failed join
   * @returns a message for users, or undefined if the error is not a key mismatch
   */
  notice(address: string, error: string): string | undefined {
    const difference = DIFFERENCES.find(([text]) => error.includes(text))?.[1];
    if (difference === undefined) return undefined;
    const host = address.replace(/:\d+$/, '');
    const problem = `the node at ${host} ${difference}; use the same key on all nodes of a cluster`;
    if (!this.#warned.has(host) && this.#warned.size < MAX_WARNINGS) {
      this.#warned.add(host);
      this.#log.warn({ address }, problem);
    }
    return problem;
  }

  /** @param line a line of the agent's log */
  noticeLine(line: string): void {
    const [, error, address] = /\[ERR\] memberlist: (.+) from=(\S+)/.exec(line) ?? [];
    if (error !== undefined && address !== undefined) this.notice(address, error);
  }
}
