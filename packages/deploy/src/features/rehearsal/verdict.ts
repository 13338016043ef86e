/** Compares the pages of a release with those from before the migration. */

import type { Page, Visit } from './pages.ts';
import type { Verdict } from './report.ts';

const keyOf = ({ service, url }: Page) => `${service} ${url}`;

const responds = ({ status }: Page) => status !== undefined && status < 400;

/** A redirect to HTTPS, to a trailing slash or to another query still leads to the same page. */
function placeOf(url: string): string {
  const { hostname, pathname } = new URL(url);
  return hostname + pathname.replace(/\/$/, '');
}

/** Whether a redirect has led to another page, or could not be followed. */
function isDiverted({ url, location = url, status = 0 }: Page): boolean {
  return (status >= 300 && status < 400) || placeOf(location) !== placeOf(url);
}

/**
 * Whether a page shows that a release can read the data. A 404, a 401 or a redirect to a login may come before any query.
 * The target of a route's redirect, such as `/en/`, counts under its own name, but it does not stand in for a listed page.
 */
function isServed(page: Page): boolean {
  return page.status !== undefined && page.status < 300 && !(page.isListed && isDiverted(page));
}

/**
 * A page fails if it newly responds with 4xx or 5xx, or not at all. In unchanged code, so does one that newly redirects,
 * as an app does to its installer or its error page.
 *
 * @param changed the services that have to start even if they did not before, as for lack of the internet
 */
export function judge(before: Visit, visits: readonly Visit[], changed: readonly string[] = []): Verdict {
  const earlier = new Map(before.pages.map((each) => [keyOf(each), each]));
  const pages = visits.flatMap((each) => each.pages);
  const failed = pages.filter((page) => {
    const old = earlier.get(keyOf(page));
    // A new service may not speak HTTP.
    if (!old) return page.isError && page.status !== undefined;
    if (!responds(old)) return page.isError && !old.isError;
    return !responds(page) || (isDiverted(page) && !isDiverted(old) && !changed.includes(page.service));
  });
  const crashes = visits
    .flatMap(({ failures }) => failures)
    .filter(
      ({ service }) => changed.includes(service) || !before.failures.some((each) => each.service === service),
    );
  const describe = (page: Page) => {
    const { status } = earlier.get(keyOf(page)) ?? {};
    const what = responds(page) ? `GET ${page.url}: a redirect to ${page.location}` : page.text;
    return `${page.service}: ${what}${status ? ` instead of ${status}` : ''}`;
  };
  const named = pages
    .filter((page) => isServed(page) || failed.includes(page))
    .map((page) => {
      const { service, url, location = url } = page;
      return {
        service,
        url: isDiverted(page) && !(responds(page) && failed.includes(page)) ? location : url,
      };
    });
  const compared = [...new Map(named.map((each) => [`${each.service} ${each.url}`, each])).values()];
  return {
    comparedPages: compared.length,
    pages: compared,
    failures: [...new Set([...crashes.map(({ message }) => message), ...failed.map(describe)])],
    log: crashes[0]?.log ?? failed[0]?.log() ?? [],
  };
}

/** Explains each page that was requested, but shows nothing. @param after the visit of the new release */
export function pageNotes(before: Visit, after: Visit | undefined): string[] {
  const diverted = [...before.pages, ...(after?.pages ?? [])].filter(
    (page) => responds(page) && !isServed(page),
  );
  const notes = [
    ...before.failures.map(({ message }) => `Even before the migration, ${message}`),
    ...before.pages
      .filter((page) => !responds(page))
      .map(({ service, text }) => `Even before the migration, ${service} gave ${text}`),
    ...diverted.map(
      ({ service, url, location = 'nowhere' }) =>
        `In ${service}, ${url} redirects to ${location}, so it was not compared`,
    ),
  ];
  return [...new Set(notes)];
}
