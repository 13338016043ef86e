/** Decides from the balancers' counts whether the new nodes of a service are worse than the old ones. */
import type { ResponseCount } from '@rollcall/haproxy-handler';
import { isClearlyWorse, type Samples, share, sum } from './compare.ts';
import {
  ANY_URL,
  byUrl,
  type Group,
  hasBaseline,
  isPage,
  type Readings,
  type Stratum,
  sectionOf,
  stratify,
  type Tally,
  type UrlEvidence,
} from './evidence.ts';

/** Among many URLs, one looks worse by chance. To fail a release alone, it must fail this much more often. */
const SINGLE_DIFFERENCE_MIN = 0.7;
const OUTAGE_SHARE_MIN = 1 / 3;
/** A URL that was slow more often may be a long poll, a report or a download. */
const SLOW_SHARE_MAX = 0.05;
const WAITING_MIN = 2;
/** Twice the time after which a request counts as unfinished. */
const WAITING_MS_MAX = 30_000;

const REJECTED_MIN = 10;
/** Clients that have lost their sessions are all rejected at once, and then start new ones. */
const REJECTING_MS_MIN = 2_000;
/** Even a broken app may serve its health check and its metrics. */
const SURVIVORS_MAX = 2;
const SEVERAL = 3;
const NEARLY_ALL = 0.95;

export type FaultKind = 'errors' | 'truncated' | 'unfinished' | 'rejected';

export interface Fault {
  readonly kind: FaultKind;
  /** The requests that were compared. `errors` are those with this fault. */
  readonly new: ResponseCount;
  readonly old: ResponseCount;
  /** The affected URLs, worst first. */
  readonly urls: readonly UrlEvidence[];
}

export interface Verdict {
  readonly fault: Fault | undefined;
  /** Whether there are signs of a fault, which more time will confirm or dispel. */
  readonly isUndecided: boolean;
  /** Since when each sign has lasted. */
  readonly waitingSince: number | undefined;
  readonly rejectingSince: number | undefined;
}

/**
 * @param now in ms
 * @param previous the last verdict on this service
 * @param isRollback an earlier release may lack pages and be slower, so only its errors count
 */
export function judge(readings: Readings, now: number, previous?: Verdict, isRollback = false): Verdict {
  const urls = byUrl(readings);
  const all = stratify(urls);
  const strata = all.filter(hasBaseline);
  const inOutage = isOutage(urls);
  const prompt = isRollback ? [] : strata.filter(wasPrompt);
  const rejection = isRollback ? undefined : findRejection(urls.filter(({ url }) => isPage(url)));
  const isWaiting = total(prompt, (each) => each.new.waiting) >= WAITING_MIN;
  const waitingSince = isWaiting ? (previous?.waitingSince ?? now) : undefined;
  const rejectingSince = rejection && (previous?.rejectingSince ?? now);
  const fault =
    findIncrease('errors', strata.filter(inOutage ? outlastedOutage : stillWorked)) ??
    (inOutage ? undefined : findFailingAdditions(all)) ??
    findIncrease('truncated', strata) ??
    findIncrease('unfinished', prompt) ??
    (now - (rejectingSince ?? now) >= REJECTING_MS_MIN ? rejection : undefined);
  const isUndecided = rejection !== undefined || (isWaiting && now - (waitingSince ?? now) < WAITING_MS_MAX);
  return { fault, isUndecided, waitingSince, rejectingSince };
}

/** A URL may have broken on the old nodes too recently to show in their rate. */
function stillWorked({ urls }: Stratum): boolean {
  return share(latestOfOld(urls)) <= 0.5;
}

function outlastedOutage({ old }: Stratum): boolean {
  return old.responses >= SEVERAL && old.errors === 0;
}

/**
 * URLs that only the new nodes have received are compared with all responses of the old ones, and each counts once. A
 * scanner requests each URL once and all over the site, unlike the users of new assets or of a new section.
 */
function findFailingAdditions(strata: readonly Stratum[]): Fault | undefined {
  const added = strata
    .filter((each) => !hasBaseline(each))
    .flatMap(({ urls }) => {
      const isSection = new Set(urls.map(({ url }) => sectionOf(url))).size === 1;
      return urls.filter((each) => each.new.responses >= (isSection ? 1 : 2));
    });
  const samples = {
    before: sum(strata.map(({ before }) => before)),
    old: sum(strata.map(({ old }) => old)),
    new: { responses: added.length, errors: total(added, (each) => share(each.new)) },
  };
  if (!isClearlyWorse([samples])) return undefined;
  const old = sum(strata.flatMap(({ urls }) => urls).flatMap((each) => [each.before, each.old]));
  return { ...faultOf('errors', added), old };
}

/** If many URLs have just begun to fail on the old nodes, the others may only not have been requested since. */
function isOutage(urls: readonly UrlEvidence[]): boolean {
  const latest = latestOfOld(urls.filter(({ ever }) => share(ever) < 0.5));
  return latest.errors >= SEVERAL && share(latest) >= OUTAGE_SHARE_MIN;
}

function latestOfOld(urls: readonly UrlEvidence[]): ResponseCount {
  const statuses = urls.flatMap(({ oldStatuses }) => oldStatuses);
  return { responses: statuses.length, errors: statuses.filter((status) => status >= 500).length };
}

function wasPrompt({ ever, before, old }: Stratum): boolean {
  const wasLate = ever.waiting + before.unfinished + old.unfinished > 0;
  // A quick error says nothing about the time that the URL takes when it works.
  return !wasLate && served(ever) > ever.responses / 2 && ever.slow <= SLOW_SHARE_MAX * ever.responses;
}

/** Looks for a fault in all strata together, and then in each one, because busy URLs would hide a rare one. */
function findIncrease(kind: FaultKind, strata: readonly Stratum[]): Fault | undefined {
  const worse = isClearlyWorse(strata.map((each) => samplesOf(kind, each)))
    ? strata
    : strata.filter((each) => failsAlone(samplesOf(kind, each)));
  const urls = worse.flatMap((each) => each.urls);
  return urls.length > 0 ? faultOf(kind, urls) : undefined;
}

function failsAlone(samples: Samples): boolean {
  const difference = share(samples.new) - share(sum([samples.before, samples.old]));
  return difference >= SINGLE_DIFFERENCE_MIN && isClearlyWorse([samples]);
}

/** A 4xx status is often intended. It is a fault only if nearly all pages that the old nodes served get one. */
function findRejection(pages: readonly UrlEvidence[]): Fault | undefined {
  const lost = pages.filter(
    (page) =>
      page.new.rejected > 0 &&
      served(page.new) === 0 &&
      served(page.ever) > 0 &&
      page.oldStatuses.some((status) => status > 0 && status < 400),
  );
  const survivors = pages.filter((page) => served(page.new) > 0);
  const isFault =
    total(lost, (page) => page.new.rejected) >= REJECTED_MIN &&
    survivors.length <= Math.min(SURVIVORS_MAX, lost.length / SEVERAL) &&
    standForAll(lost, pages) &&
    isClearlyWorse(lost.map((page) => samplesOf('rejected', page)));
  return isFault ? faultOf('rejected', lost) : undefined;
}

/** False for a page or a section that was removed, and that happens to be all that is requested now. */
function standForAll(lost: readonly UrlEvidence[], pages: readonly UrlEvidence[]): boolean {
  const sections = new Set(lost.map(({ url }) => sectionOf(url)));
  if (sections.size >= SEVERAL || lost.some(({ url }) => url === 'GET /')) return true;
  const affected = lost.length >= SEVERAL ? pages.filter(({ url }) => sections.has(sectionOf(url))) : lost;
  const traffic = (some: readonly UrlEvidence[]) => total(some, ({ ever }) => served(ever));
  return traffic(affected) >= NEARLY_ALL * traffic(pages);
}

function faultOf(kind: FaultKind, urls: readonly UrlEvidence[]): Fault {
  const samples = urls.map((each) => samplesOf(kind, each));
  return {
    kind,
    new: sum(samples.map((each) => each.new)),
    old: sum(samples.flatMap(({ before, old }) => [before, old])),
    urls: urls
      .filter((each) => each.url !== ANY_URL && each.new[kind] > 0)
      .sort((a, b) => b.new[kind] - a.new[kind]),
  };
}

function samplesOf(kind: FaultKind, group: Group): Samples {
  const count = (tally: Tally) => ({
    // An unfinished request is among the responses only once it is over, and then it is also slow.
    responses: Math.max(tally[kind], tally.responses + Math.max(0, tally.unfinished - tally.slow)),
    errors: Math.max(0, tally[kind]),
  });
  return { before: count(group.before), old: count(group.old), new: count(group.new) };
}

function served({ responses, errors, rejected }: Tally): number {
  return responses - errors - rejected;
}

function total<T>(items: readonly T[], amount: (item: T) => number): number {
  return items.reduce((all, item) => all + amount(item), 0);
}
