import { expect, test } from 'vitest';
import { engineContainer } from '../../model/test-containers.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import { planFor } from '../../plan/test-plans.ts';
import type { SharedPorts } from '../../state/gateway/sharing.ts';
import { hostsIn, parseTable } from '../../state/gateway/table.ts';
import { decideTables } from './decide.ts';
import { supersedes } from './observe.ts';

const published = { bind: '0.0.0.0', http: 80, https: 443, stats: 1937 };
const entry = { name: 'blog', hosts: ['blog.test'], options: [], https: 443, proxies: [] };
const gateway = {
  site: { owner: 'shop', address: '0.0.0.0', port: 80 },
  servers: [engineContainer('gateway')],
  links: ['shop', 'blog'].map((app) => ({ ...engineContainer(app), app })),
  table: parseTable(
    'https 0.0.0.0:443\napp shop\ndefault shop\nhost shop.test shop\napp blog\nhost blog.test blog',
  ),
};
const settled: SharedPorts = {
  gateway,
  published,
  entry,
  currentHosts: entry.hosts,
  ownerEntry: undefined,
  openPorts: [80, 443],
  outdated: [],
  isForeign: false,
  isUpgrade: false,
};
const wanting = (...hosts: string[]) => ({ entry: { ...entry, hosts } });

function lines(changes: Partial<SharedPorts>, desired: DesiredApp = { whole: 'deploy' }): string[] {
  const sharing = { published, shared: { ...settled, ...changes }, former: [] };
  return planFor([], desired, { cluster: 'blog', sharing }).changes.flatMap((each) =>
    each.kind === 'other' ? [`${each.action} ${each.subject}`] : [],
  );
}

test.each<[string, Partial<SharedPorts>, string[]]>([
  ['nothing new', {}, []],
  ['another host', wanting('new.test'), ['reserve hosts', 'divert hosts', 'release hosts']],
  ['a header limit', { entry: { ...entry, options: ['headers 64'] } }, ['update gateway']],
  ['a stopped holder', { openPorts: [80] }, ['start gateway']],
  ['a removed link', { gateway: { ...gateway, links: [] } }, ['start gateway']],
  ['a newer image', { isUpgrade: true }, ['replace gateway']],
])('the plan for %s', (_, changes, expected) => {
  expect(lines(changes)).toEqual(expected);
});

test.each<[Partial<SharedPorts>, string]>([
  [wanting('shop.test'), 'the host shop.test belongs to the app "shop"'],
  [wanting('/'), 'the app "shop", which also has a route without a host name'],
  [{ published: { ...published, bind: 'all' } }, 'the app "shop", but this app binds to all'],
  [{ entry: { ...entry, https: 8443 } }, 'with HTTPS on port 443 instead of 8443'],
  [{ entry: { ...entry, proxies: ['10.0.0.0/8'] } }, 'without the PROXY protocol'],
  [{ outdated: ['shop'] }, 'the balancers of the app "shop" are too old'],
])('the plan rejects what cannot be shared (%#)', (changes, message) => {
  expect(() => lines(changes)).toThrow(message);
});

test('the first app cannot take the HTTPS port along when it moves to another HTTP port', () => {
  const sharing = { published: { ...published, http: 8080 }, former: [gateway] };
  expect(() => planFor([], {}, { cluster: 'shop', sharing })).toThrow(
    'port 443 on 0.0.0.0 is in use by the app "blog"',
  );
});

test('a host moves, and an old one is released, only after the services have changed', () => {
  const shared = { ...settled, ...wanting('new.test', 'shop.test') };
  const { during, after } = decideTables(shared, { whole: 'deploy', takesHosts: ['shop.test'] });
  expect(hostsIn(during, 'blog')).toEqual(['blog.test', 'new.test']);
  expect(after.apps.map(({ hosts }) => hosts)).toEqual([['/'], ['new.test', 'shop.test']]);
});

test("--take-host also defers a host that another app's route / serves", () => {
  const changes = wanting('blog.test', 'new.test');
  const desired = { whole: 'deploy', takesHosts: ['new.test'] } as const;
  const { during, after } = decideTables({ ...settled, ...changes }, desired);
  expect([during, after].map((each) => hostsIn(each, 'blog'))).toEqual([['blog.test'], changes.entry.hosts]);
  expect(lines(changes, desired)).toEqual(['move the host new.test from the app "shop"']);
});

test("the oldest app's change of the PROXY protocol is a risk that names the others", () => {
  const shop = { ...entry, name: 'shop', hosts: ['/', 'shop.test'], proxies: ['10.0.0.0/8'] };
  const sharing = { published, shared: { ...settled, entry: shop }, former: [] };
  const { steps } = planFor([], { whole: 'deploy' }, { cluster: 'shop', sharing });
  expect(steps.flatMap(({ risks = [] }) => risks)).toEqual([
    { kind: 'change', text: 'the PROXY protocol will also be required from 10.0.0.0/8 for blog' },
  ]);
});

test('an app whose host has moved away can be scaled and rolled back, but does not get it back', () => {
  const changes = { ...wanting('blog.test', 'shop.test'), currentHosts: ['blog.test', 'shop.test'] };
  expect([...lines(changes, {}), ...lines(changes, { whole: 'rollback' })]).toEqual([]);
  expect(() => lines(changes)).toThrow('belongs to the app "shop"');
});

test.each([
  ['1', '0.3.0', '', true],
  ['1', '0.2.0', '200', true],
  ['2', '0.2.0', '', true],
  ['1', '0.2.0', '50', false],
  ['1', '0.2.0', '', false],
  ['1', '0.1.0', '200', false],
  ['', '0.3.0', '200', false],
])('gateway "%s" of version %s from "%s" replaces a running one: %s', (support, version, date, expected) => {
  const labels = (...values: [string, string, string]) => ({
    'org.opencontainers.image.title': 'rollcall/haproxy',
    'rollcall.gateway': values[0],
    'org.opencontainers.image.version': values[1],
    'rollcall.committed': values[2],
    'rollcall.sources': values.join(),
  });
  expect(supersedes(labels(support, version, date), labels('1', '0.2.0', '100'))).toBe(expected);
});
