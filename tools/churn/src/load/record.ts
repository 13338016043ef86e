/** The kinds of requests, with their relative frequency and whether a client may retry them. */
export const KINDS = {
  /** A short response over a keep-alive connection. */
  get: { repeatable: true, share: 30 },
  /** A short response over a new connection. */
  'get-fresh': { repeatable: true, share: 15 },
  /** A sticky session, whose cookie selects the same node while that node is in rotation. */
  sticky: { repeatable: true, share: 15 },
  /** A delayed response. */
  slow: { repeatable: true, share: 5 },
  /** A response of several megabytes, validated by its length. */
  download: { repeatable: true, share: 1 },
  /** A streamed response with server-sent events. */
  events: { repeatable: true, share: 2 },
  /** A request body over a keep-alive connection, validated by its hash. */
  post: { repeatable: false, share: 18 },
  /** A request body over a new connection, validated by its hash. */
  'post-fresh': { repeatable: false, share: 10 },
  /** A slowly streamed request body. */
  upload: { repeatable: false, share: 2 },
  /** A few echoed messages, followed by a closing handshake. */
  websocket: { repeatable: false, share: 2 },
} as const;

export type Kind = keyof typeof KINDS;
export const kinds = Object.keys(KINDS) as Kind[];

/** The outcome of one request. All times are in ms since the epoch. */
export interface RequestRecord {
  readonly id: number;
  readonly kind: Kind;
  readonly sentAt: number;
  readonly endedAt: number;
  /** A request is `lost` if its response is missing, incomplete or incorrect. */
  readonly outcome: 'right' | 'lost';
  /** The error of a lost request. */
  readonly why?: string;
  /**
   * The errors that caused retries. Any HTTP client may retry an idempotent request after a broken or refused
   * connection (RFC 9110, 9.2.2). `outcome` describes the last attempt.
   */
  readonly repeated?: string;
  /** For a lost or retried request, the entry of `urls` that was tried first. */
  readonly to?: string;
  /** The node that responded, if the response identifies it. */
  readonly node?: string;
}

/** Whether a request was lost or retried. */
export function isHarmed({ outcome, repeated }: RequestRecord): boolean {
  return outcome === 'lost' || repeated !== undefined;
}

/** The delay between a request's scheduled and actual send time, in ms. */
export interface Lag {
  readonly p99: number;
  readonly max: number;
}

export interface LoadOptions {
  /** The URLs of the balancers. Clients pick their first URL round-robin, and fail over to the others. */
  readonly urls: readonly [string, ...string[]];
  /** Requests per second, sent on schedule without waiting for earlier responses. */
  readonly rate: number;
  readonly seed: number;
  /** The relative frequency of each kind. Omitted kinds are not sent. Default: the shares in `KINDS`. */
  readonly mix?: Partial<Record<Kind, number>>;
}

/** A line of the sender's output. The one with `lag` is the last. */
export interface SenderOutput {
  readonly records: readonly RequestRecord[];
  readonly lag?: Lag;
}
