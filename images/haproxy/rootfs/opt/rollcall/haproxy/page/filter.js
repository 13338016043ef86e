/** Decides what matches the filter, which is either a piece of text or a URL. */

import { filter } from './view.js';

/** Returns the host and the path of the filter in the form that routes use, or undefined if it is not a URL. */
function filterUrl() {
  // Only HTTP's schemes have their host converted to lowercase and Punycode.
  const [, rest] = /^[a-z][a-z0-9+.-]*:\/\/(.+)$/i.exec(filter().trim()) ?? [];
  if (rest === undefined || !URL.canParse(`http://${rest}`)) return undefined;
  const { hostname, pathname } = new URL(`http://${rest}`);
  return { host: hostname.replace(/^\[|[\].]$/g, ''), path: `${pathname}/` };
}

/** Whether the text contains the filter, or the host of a URL, ignoring case. */
export const matches = (text) =>
  text.toLowerCase().includes(filterUrl()?.host ?? filter().trim().toLowerCase());

const covers = (site, host) => (site.startsWith('*.') ? host.endsWith(site.slice(1)) : site === host);

/** Whether a host or a wildcard matches the filter. */
export function matchesHost(site) {
  const url = filterUrl();
  return url ? covers(site, url.host) : matches(site);
}

/** Splits a route into its site (a host, a wildcard, or empty for any host) and its path, which ends in a slash. */
function splitRoute(route) {
  const [, site, path] = /^(?:(?:tls|sni):)?([^/:]*)(?::\d+)?(.*?)\/?$/.exec(route);
  return { route, site, path: `${path}/` };
}

/**
 * Returns the routes that match the filter. For a URL, these are all routes of its host. If none of them covers its path, the
 * routes without a host that do are included, because a balancer falls back to those.
 */
export function matchingRoutes(routes) {
  const url = filterUrl();
  if (!url) return new Set(routes.filter(matches));
  const all = routes.map(splitRoute);
  const coversPath = ({ path }) => url.path.startsWith(path);
  const ofHost = all.filter(({ site }) => covers(site, url.host));
  const fallbacks = ofHost.some(coversPath) ? [] : all.filter((each) => each.site === '' && coversPath(each));
  return new Set([...ofHost, ...fallbacks].map(({ route }) => route));
}
