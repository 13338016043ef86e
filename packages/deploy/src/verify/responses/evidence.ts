/** Arranges the balancers' counts so that each request is compared only with requests like it. */
import type { NodeResponses, Outcomes, UrlResponses } from '@rollcall/haproxy-handler';

/** With fewer responses from the old nodes, a URL has no baseline of its own. */
const BASELINE_MIN = 3;
/** A first path segment with fewer URLs may be a name, as in `/alice/posts`. */
const SECTION_URLS_MIN = 3;
/** Stands for all requests at a balancer of an earlier release, which does not count by URL. */
export const ANY_URL = '';

/** The counts of one service's nodes, by balancer and node. */
export interface Readings {
  readonly oldAtStart: ReadonlyMap<string, NodeResponses>;
  readonly old: ReadonlyMap<string, NodeResponses>;
  readonly new: ReadonlyMap<string, NodeResponses>;
}

export type Tally = Record<keyof Outcomes | 'waiting', number>;

/** Requests that are alike. */
export interface Group {
  /** At the old nodes: in their whole life, shortly before the deploy, and since it began. */
  readonly ever: Tally;
  readonly before: Tally;
  readonly old: Tally;
  readonly new: Tally;
}

export interface UrlEvidence extends Group {
  /** Such as `GET /cart`. */
  readonly url: string;
  /** The latest status from each node. */
  readonly oldStatuses: number[];
  readonly newStatuses: number[];
}

export interface Stratum extends Group {
  readonly urls: UrlEvidence[];
}

/** Adds up the counts of all nodes and balancers. */
export function byUrl(readings: Readings): UrlEvidence[] {
  const urls = new Map<string, UrlEvidence>();
  const of = (url: string) => {
    const evidence = urls.get(url) ?? { url, oldStatuses: [], newStatuses: [], ...newGroup() };
    urls.set(url, evidence);
    return evidence;
  };
  for (const key of new Set([...readings.oldAtStart.keys(), ...readings.old.keys()])) {
    const atStart = urlsOf(readings.oldAtStart.get(key));
    for (const [url, { total, waiting, status }] of new Map([...atStart, ...urlsOf(readings.old.get(key))])) {
      const { ever, before, old, oldStatuses } = of(url);
      const { total: first = {}, recent = {} } = atStart.get(url) ?? {};
      add(ever, { ...total, waiting });
      add(before, recent);
      add(old, total);
      // Counts start again when a balancer restarts, or has dropped the URL in the meantime.
      if (isContinued(first, total)) add(old, first, -1);
      oldStatuses.push(status);
    }
  }
  for (const counts of readings.new.values()) {
    for (const [url, { total, waiting, status }] of urlsOf(counts)) {
      add(of(url).new, { ...total, waiting });
      of(url).newStatuses.push(status);
    }
  }
  return [...urls.values()];
}

/**
 * A URL that the old nodes know well is compared with itself. The others, such as `/orders/1234`, are compared with the
 * rare URLs of the same section. Each of those counts as one request, so a single URL proves nothing however often it fails.
 */
export function stratify(urls: readonly UrlEvidence[]): Stratum[] {
  const sizes = new Map<string, number>();
  for (const { url } of urls) sizes.set(sectionOf(url), (sizes.get(sectionOf(url)) ?? 0) + 1);
  const strata = new Map<string, Stratum>();
  for (const evidence of urls) {
    const { url } = evidence;
    if (url === ANY_URL || evidence.ever.responses >= BASELINE_MIN) {
      strata.set(url, { ...evidence, urls: [evidence] });
      continue;
    }
    const section = (sizes.get(sectionOf(url)) ?? 0) >= SECTION_URLS_MIN ? sectionOf(url) : '*';
    const key = [url.split(' ')[0], section, url.split('/').length, isPage(url)].join('\n');
    const stratum = strata.get(key) ?? { ...newGroup(), urls: [] };
    strata.set(key, stratum);
    stratum.urls.push(evidence);
    for (const side of ['ever', 'before', 'old', 'new'] as const) {
      const tally = evidence[side];
      add(stratum[side], tally, 1 / Math.max(1, tally.responses, tally.unfinished, tally.waiting));
    }
  }
  return [...strata.values()];
}

export function hasBaseline({ before, old }: Group): boolean {
  return before.responses + old.responses > 0;
}

/** The first segment of the path. */
export function sectionOf(url: string): string {
  return url.split('/', 2)[1] ?? '';
}

/** False for assets and other files, whose names may change with each release. */
export function isPage(url: string): boolean {
  return url !== ANY_URL && !/\.(?!(html?|php|aspx?|jsp|json)$)[a-z][a-z\d]*$/i.test(url);
}

function urlsOf(counts: NodeResponses | undefined): Map<string, UrlResponses> {
  if (!counts) return new Map();
  const { total, recent, urls = [{ url: ANY_URL, total, recent, waiting: 0, status: 0 }] } = counts;
  return new Map(urls.map((each) => [each.url, each]));
}

function isContinued(first: Partial<Outcomes>, last: Partial<Outcomes>): boolean {
  const growth = (name: keyof Outcomes) => (last[name] ?? 0) - (first[name] ?? 0);
  return [growth('errors'), growth('truncated')].every((each) => each >= 0 && each <= growth('responses'));
}

function newGroup(): Group {
  return { ever: newTally(), before: newTally(), old: newTally(), new: newTally() };
}

function newTally(): Tally {
  return { responses: 0, errors: 0, rejected: 0, truncated: 0, slow: 0, unfinished: 0, waiting: 0 };
}

function add(tally: Tally, more: Partial<Tally>, weight = 1): void {
  for (const name of Object.keys(more) as (keyof Tally)[]) tally[name] += weight * (more[name] ?? 0);
}
