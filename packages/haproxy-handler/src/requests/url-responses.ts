import type { RequestNotice } from './notice-line.ts';
import type { EndedRequest } from './request-line.ts';

/** Clients choose the URLs. A full table shrinks by half, so that few requests pay for sorting it. */
const URLS_MAX = 128;
const BUSIEST_KEPT = 40;
const LATEST_KEPT = 24;
const URL_LENGTH_MAX = 160;
const RECENT_MIN = 50;
/** The time of the notice `delayed`. */
const SLOW_MS = 2_000;
/** The time of the notice `unfinished`. */
const UNFINISHED_MS = 15_000;
/** These 4xx statuses come from a rotated secret, a slow client, a deliberate removal and a rate limit. */
const BLAMELESS = new Set([401, 408, 410, 429]);

/** Numbers of requests. */
export interface Outcomes {
  readonly responses: number;
  /** Responses with a 5xx status. */
  readonly errors: number;
  /** Responses with a 4xx status. */
  readonly rejected: number;
  /** Other responses, whose body the node cut off. */
  readonly truncated: number;
  /** Requests that were over after 2 s or more, for any reason. */
  readonly slow: number;
  /** Requests whose response had not begun after 15 s. */
  readonly unfinished: number;
}

/** How one node has responded to one URL. Outcomes that never occurred are omitted. */
export interface UrlResponses {
  /** The method and the path, such as `GET /cart`. */
  readonly url: string;
  readonly total: Partial<Outcomes>;
  /** The last 50 to 100 responses. */
  readonly recent: Partial<Outcomes>;
  /** The requests that have now been waiting for 2 s or more. */
  readonly waiting: number;
  /** Of the latest response; 0 if there was none. */
  readonly status: number;
}

interface Entry {
  readonly total: Record<keyof Outcomes, number>;
  /** Two earlier copies of `total`. Recent responses are those since the older one. */
  older: Outcomes;
  newer: Outcomes;
  waiting: number;
  status: number;
  usedAt: number;
  /** Delayed requests whose clients have left since the URL's last response. They count as waiting, and then as unfinished. */
  abandoned?: { requests: number; readonly unfinishedAt: number } | undefined;
}

const NONE: Outcomes = { responses: 0, errors: 0, rejected: 0, truncated: 0, slow: 0, unfinished: 0 };
const NAMES = Object.keys(NONE) as (keyof Outcomes)[];

/** Counts the responses of one node to its busiest and its latest URLs. */
export class UrlResponseCounter {
  #entries = new Map<string, Entry>();
  #uses = 0;

  add({ method, path, status, ms, end = '--' }: EndedRequest): void {
    const entry = this.#entry(method, path);
    if (ms >= SLOW_MS) {
      entry.total.slow += 1;
      // If the client has left, a notice has ended the wait.
      if (status >= 100) endWait(entry);
    }
    if (!isAbandoned(status, end)) count(entry, status, end.startsWith('SD') || end.startsWith('PD'));
  }

  note({ event, method, path }: RequestNotice): void {
    const entry = this.#entry(method, path);
    if (event === 'delayed') entry.waiting += 1;
    else if (event === 'unfinished') entry.total.unfinished += 1;
    else if (event === 'abandoned') addAbandoned(entry);
    else if (event === 'abandoned-late') endWait(entry);
    else count(entry, 404, false);
  }

  list(): UrlResponses[] {
    for (const entry of this.#entries.values()) expireAbandoned(entry);
    return [...this.#entries].map(([url, { total, older, waiting, status, abandoned }]) => ({
      url,
      total: since(NONE, total),
      recent: since(older, total),
      waiting: waiting + (abandoned?.requests ?? 0),
      status,
    }));
  }

  #entry(method: string, path: string): Entry {
    const url = `${method} ${path}`.slice(0, URL_LENGTH_MAX);
    let entry = this.#entries.get(url);
    if (!entry) {
      if (this.#entries.size >= URLS_MAX) this.#shrink();
      entry = { total: { ...NONE }, older: NONE, newer: NONE, waiting: 0, status: 0, usedAt: 0 };
      // V8 would keep the whole chunk of the log that the URL was sliced from, so the key is a copy.
      this.#entries.set(structuredClone(url), entry);
    }
    this.#uses += 1;
    entry.usedAt = this.#uses;
    return entry;
  }

  #shrink(): void {
    const entries = [...this.#entries].sort((a, b) => b[1].usedAt - a[1].usedAt);
    const others = entries.splice(LATEST_KEPT).sort((a, b) => b[1].total.responses - a[1].total.responses);
    this.#entries = new Map([...entries, ...others.slice(0, BUSIEST_KEPT)]);
  }
}

/** For a client that leaves before the response, HAProxy may log a status of its own, such as 400 or 503. */
function isAbandoned(status: number, end: string): boolean {
  if (status < 100) return true;
  return (end[0] === 'C' || end[0] === 'c') && (status === 400 || (end[1] !== 'D' && end[1] !== 'L'));
}

function endWait(entry: Entry): void {
  entry.waiting = Math.max(0, entry.waiting - 1);
}

function addAbandoned(entry: Entry): void {
  endWait(entry);
  entry.abandoned ??= { requests: 0, unfinishedAt: performance.now() + UNFINISHED_MS - SLOW_MS };
  entry.abandoned.requests += 1;
}

function expireAbandoned(entry: Entry): void {
  if (!entry.abandoned || performance.now() < entry.abandoned.unfinishedAt) return;
  entry.total.unfinished += entry.abandoned.requests;
  entry.abandoned = undefined;
}

function count(entry: Entry, status: number, isCutOff: boolean): void {
  const { total } = entry;
  entry.status = status;
  entry.abandoned = undefined;
  total.responses += 1;
  if (status >= 500) total.errors += 1;
  else if (status >= 400) total.rejected += Number(!BLAMELESS.has(status));
  // Either side may close a WebSocket at any time.
  else if (isCutOff && status !== 101) total.truncated += 1;
  if (total.responses % RECENT_MIN > 0) return;
  entry.older = entry.newer;
  entry.newer = { ...total };
  // A request that is retried at another node is logged there, and would otherwise wait here forever.
  entry.waiting = Math.floor(entry.waiting / 2);
}

function since(earlier: Outcomes, now: Outcomes): Partial<Outcomes> {
  const added: Partial<Entry['total']> = {};
  for (const name of NAMES) if (now[name] > earlier[name]) added[name] = now[name] - earlier[name];
  return added;
}
