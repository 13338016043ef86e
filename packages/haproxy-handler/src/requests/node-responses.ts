import type { View } from '@rollcall/membership';
import type { RequestNotice } from './notice-line.ts';
import type { EndedRequest } from './request-line.ts';
import { UrlResponseCounter, type UrlResponses } from './url-responses.ts';

const RECENT_MAX = 100;
const EXAMPLES_MAX = 5;
const PATH_LENGTH_MAX = 200;

/** A number of responses, and how many of them had a 5xx status. */
export interface ResponseCount {
  readonly responses: number;
  readonly errors: number;
}

/** The responses of one instance of a node. A deploy compares those of the new nodes with those of the old ones. */
export interface NodeResponses {
  readonly node: string;
  /** Since the instance joined, or since this handler started. */
  readonly total: ResponseCount;
  /** The last 100. */
  readonly recent: ResponseCount;
  /** The latest distinct requests that got a 5xx status, newest first, such as `GET /cart: 500`. */
  readonly failing: readonly string[];
  /** Absent from the dashboard's state, because a path may contain a secret. */
  readonly urls?: readonly UrlResponses[];
}

interface Counter {
  responses: number;
  errors: number;
  /** A ring buffer in which 1 marks an error. */
  readonly recent: Uint8Array;
  failing: readonly string[];
  readonly urls: UrlResponseCounter;
}

/** Counts responses by node. */
export class NodeResponseCounter {
  readonly #counters = new Map<string, Counter>();
  #instances: ReadonlyMap<string, string> = new Map();
  #services: ReadonlyMap<string, string> = new Map();

  add(request: EndedRequest): void {
    const { node, method, path, status } = request;
    if (node === '') return;
    const counter = this.#counters.get(node) ?? this.#newCounter(node);
    counter.urls.add(request);
    // The client disconnected before the response.
    if (status < 100) return;
    const isError = status >= 500;
    counter.recent[counter.responses % RECENT_MAX] = Number(isError);
    counter.responses += 1;
    if (!isError) return;
    counter.errors += 1;
    const example = `${method} ${path.slice(0, PATH_LENGTH_MAX)}: ${status}`;
    counter.failing = [...new Set([example, ...counter.failing])].slice(0, EXAMPLES_MAX);
  }

  note(notice: RequestNotice): void {
    (this.#counters.get(notice.node) ?? this.#newCounter(notice.node)).urls.note(notice);
  }

  /** Drops the counts of nodes that are gone or have a new instance ID, because deploys reuse node names. */
  follow({ members }: View): void {
    const before = this.#instances;
    this.#instances = new Map(
      members.flatMap((member) => ('tags' in member ? [[member.name, member.tags.boot]] : [])),
    );
    this.#services = new Map(
      members.flatMap((member) =>
        'tags' in member && 'service' in member.tags ? [[member.name, member.tags.service]] : [],
      ),
    );
    for (const node of this.#counters.keys()) {
      const instance = this.#instances.get(node);
      if (instance === undefined || instance !== before.get(node)) this.#counters.delete(node);
    }
  }

  list(): NodeResponses[] {
    return [...this.#counters].map(([node, { responses, errors, recent, failing }]) => ({
      node,
      total: { responses, errors },
      recent: {
        responses: Math.min(responses, RECENT_MAX),
        errors: recent.reduce((sum, each) => sum + each, 0),
      },
      failing,
    }));
  }

  /** Lists the nodes of some services with their counts by URL. */
  detail(services: readonly string[]): NodeResponses[] {
    return this.list()
      .filter(({ node }) => services.includes(this.#services.get(node) ?? ''))
      .map((counts) => ({ ...counts, urls: this.#counters.get(counts.node)?.urls.list() ?? [] }));
  }

  #newCounter(node: string): Counter {
    const counter = {
      responses: 0,
      errors: 0,
      recent: new Uint8Array(RECENT_MAX),
      failing: [],
      urls: new UrlResponseCounter(),
    };
    this.#counters.set(node, counter);
    return counter;
  }
}
