import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Clients, deploy, ORDERS, type Reply, type Scenario, type Visit } from './test-deploy.ts';
import type { FaultKind } from './verdict.ts';

/** Each release is deployed in each order with each seed. */
const SEEDS = fc.sample(fc.noBias(fc.nat()), Number(process.env['VERDICT_SEEDS'] ?? 10));

/** Requests for some URLs, in which `#` becomes a random ID. */
const visits = (perSecond: number, ...urls: string[]): Clients => ({
  perSecond,
  url: (random) => {
    const url = urls[Math.floor(random() * urls.length)] ?? '';
    return url.replace(/^\//, 'GET /').replace('#', () => random().toString(36).slice(2));
  },
});
const late = (perSecond: number, ...urls: string[]): Clients => ({
  ...visits(perSecond, ...urls),
  isLate: true,
});
const on =
  (pattern: RegExp, reply: Reply, chance = 1) =>
  ({ url, random }: Visit) =>
    pattern.test(url) && random() < chance && reply;
const numbered = (url: string) => Array.from({ length: 12 }, (_, index) => url.replace('#', `${index}`));

const SHOP = visits(15, '/', '/cart', '/about', '/search', 'POST /order');
const MONITOR = visits(1, '/up');
const PAGES = /^(?!GET \/up$|.*\.js$)/;
const [ERROR, MISSING, CUT_OFF, HANG] = [
  { status: 500 },
  { status: 404 },
  { end: 'SD--' },
  { waitMs: 30_000 },
];

type Row = Partial<Scenario> & { readonly also?: Clients };

const BAD: [string, FaultKind, Row][] = [
  ['500 for every page', 'errors', { new: on(PAGES, ERROR) }],
  ['500 for one page', 'errors', { new: on(/cart/, ERROR) }],
  ['500 for writes', 'errors', { new: on(/POST/, ERROR) }],
  ['500 for one request in five', 'errors', { new: on(PAGES, ERROR, 0.2) }],
  [
    '500 for a page with 1 % of the traffic',
    'errors',
    { also: visits(200, '/feed'), new: on(/cart/, ERROR) },
  ],
  ['500 for URLs that never repeat', 'errors', { also: visits(4, '/item/#'), new: on(/item/, ERROR) }],
  ['500 for a second page', 'errors', { both: on(/about/, ERROR), new: on(/cart/, ERROR) }],
  ['500 for a page of a flaky app', 'errors', { both: on(PAGES, ERROR, 0.02), new: on(/cart/, ERROR) }],
  ['500 once it serves alone', 'errors', { new: ({ at }) => at > 6_000 && ERROR }],
  ['500 for its new assets', 'errors', { also: late(15, ...numbered('/#.js')), new: on(/js/, ERROR) }],
  ['500 for a new section', 'errors', { also: late(15, '/v2/item/#'), new: on(/v2/, ERROR) }],
  ['500 behind an old balancer', 'errors', { hasOldBalancer: true, new: on(/cart/, ERROR) }],
  ['closed connections', 'errors', { new: on(PAGES, { status: 502, end: 'SH--' }) }],
  ['404 for every page', 'rejected', { new: on(PAGES, MISSING) }],
  ['404 for its only page', 'rejected', { clients: [visits(15, '/page')], new: on(PAGES, MISSING) }],
  [
    '404 for a whole API',
    'rejected',
    { clients: [visits(15, ...numbered('/api/#'))], new: on(PAGES, MISSING) },
  ],
  ['400 for every page', 'rejected', { new: on(PAGES, { status: 400 }) }],
  [
    '403 for all but its assets',
    'rejected',
    { also: visits(30, ...numbered('/#.js')), new: on(PAGES, { status: 403 }) },
  ],
  ['pages that take 30 s', 'unfinished', { new: on(PAGES, HANG) }],
  ['one page that hangs', 'unfinished', { new: on(/cart/, { waitMs: 300_000 }) }],
  [
    'hanging pages and long polling',
    'unfinished',
    { also: visits(5, '/poll'), both: on(/poll/, HANG), new: on(PAGES, HANG) },
  ],
  ['bodies that are cut off', 'truncated', { new: on(PAGES, CUT_OFF) }],
  ['one page that is cut off', 'truncated', { new: on(/search/, CUT_OFF) }],
];

const GOOD: [string, Row][] = [
  ['no change', {}],
  ['no traffic', { clients: [] }],
  [
    'an old 500 that is first requested after the drain',
    { also: late(5, '/report'), both: on(/report/, ERROR) },
  ],
  [
    'an old 500 for one item of many',
    { clients: [visits(5, '/item/#'), late(5, '/item/-1')], both: on(/-1/, ERROR) },
  ],
  ['a rush on a flaky page', { also: late(40, '/search'), both: on(/search/, ERROR, 0.3) }],
  ['5 % errors, as before', { both: on(PAGES, ERROR, 0.05) }],
  ['5 % errors behind an old balancer', { hasOldBalancer: true, both: on(PAGES, ERROR, 0.05) }],
  ['a database that has just failed', { both: ({ at }) => at > -2_000 && ERROR }],
  ['a scanner that causes 500s', { also: late(10, '/#', '/#.php'), both: on(/\w{8}/, ERROR) }],
  ['a removed page', { new: on(/about/, MISSING) }],
  ['its busiest page removed', { also: visits(60, '/sale'), new: on(/sale/, MISSING) }],
  ['a removed section', { also: visits(30, ...numbered('/blog/#')), new: on(/blog/, MISSING) }],
  ["a crawler's 404s", { also: late(50, '/#', '/old/#'), both: on(/\w{8}/, MISSING) }],
  ['a crawler on a quiet site', { clients: [visits(0.2, '/'), late(10, '/#')], both: on(/\w{8}/, MISSING) }],
  ['renamed assets', { clients: [visits(30, ...numbered('/#.js'))], new: on(/js/, MISSING) }],
  ['a new login for one page', { new: on(/cart/, { status: 403 }) }],
  [
    'sessions that start again',
    { also: visits(50, '/feed'), new: ({ at }) => at < 1_000 && { status: 403 } },
  ],
  ['a new secret for its tokens', { new: on(PAGES, { status: 401 }) }],
  [
    'an API without its home page',
    { clients: [visits(3, '/'), visits(15, ...numbered('/api/#.json'))], new: on(/\/$/, MISSING) },
  ],
  ['a repaired long poll', { also: visits(3, '/poll'), both: on(/poll/, ERROR), new: on(/poll/, HANG) }],
  ['none of the pages in use, in a rollback', { isRollback: true, new: on(PAGES, MISSING) }],
  ['a rate limit', { new: on(PAGES, { status: 429 }) }],
  ['a cold cache', { new: ({ at }) => at < 12_000 && { waitMs: 12_000 - at } }],
  ['overloaded CPUs', { new: ({ random }) => ({ waitMs: 8_000 * random() }) }],
  ['long polling', { clients: [SHOP, visits(1, '/poll'), late(20, '/poll')], both: on(/poll/, HANG, 0.5) }],
  [
    'long polling as a new feature',
    { clients: [visits(3, '/#/posts'), late(10, '/poll/#')], new: on(/poll/, HANG) },
  ],
  ['server-sent events', { also: visits(5, '/events'), both: on(/events/, { bodyMs: 20_000, end: 'CD--' }) }],
  [
    'WebSockets that it resets',
    { also: visits(5, '/ws'), both: on(/ws/, { status: 101 }), new: on(/ws/, { status: 101, ...CUT_OFF }) },
  ],
  ['slow downloads', { new: on(PAGES, { bodyMs: 30_000 }) }],
  ['clients that leave during the body', { new: on(PAGES, { end: 'CD--' }) }],
  ['clients that leave before the response', { new: on(PAGES, { status: 400, end: 'CH--' }) }],
  ['clients that leave before the connection', { new: on(PAGES, { status: 503, end: 'CC--' }) }],
];

function deployAll({ also, clients = [SHOP, MONITOR], ...apps }: Row) {
  const scenario = { clients: also ? [...clients, also] : clients, ...apps };
  return ORDERS.flatMap((order) => SEEDS.map((seed) => ({ order, seed, ...deploy(scenario, order, seed) })));
}

it.each(BAD)('a release with %s is rolled back: %s', (_, kind, row) => {
  expect(deployAll(row).filter(({ fault }) => fault !== kind)).toEqual([]);
});

it.each(GOOD)('a release with %s passes', (_, row) => {
  expect(deployAll(row).filter(({ fault }) => fault)).toEqual([]);
});

it('finds a broken page during a partial outage, if the old nodes still serve it', () => {
  const both = (visit: Visit) => visit.at > -3_000 && on(/about|search/, ERROR)(visit);
  const results = deployAll({ clients: [SHOP, SHOP], both, new: on(/cart|order/, ERROR) });
  expect(results.filter(({ order, fault }) => order !== 'stop-first' && !fault)).toEqual([]);
});

it('only unusual delays extend the watch, and by at most 30 s', () => {
  const longest = (row: Row) => Math.max(...deployAll(row).map(({ ms }) => ms));
  expect(longest({ also: visits(5, '/poll'), both: on(/poll/, HANG) })).toBe(10_000);
  expect(longest({ new: on(PAGES, { waitMs: 9_000 }) })).toBeLessThanOrEqual(40_000);
});
