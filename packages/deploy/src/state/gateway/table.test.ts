import fc from 'fast-check';
import { expect, test } from 'vitest';
import { findConflicts, withEntry, withoutApp } from './ownership.ts';
import { EMPTY_TABLE, parseTable, tableText } from './table.ts';

const HTTP = { address: '::', port: 80 };
const entries = fc.array(
  fc.record({
    // An app can have the name of a keyword, or of a host.
    name: fc.constantFrom('shop', 'app', 'host', 'default', 'a.test', '64'),
    hosts: fc.subarray(['/', 'a.test', '*.test', 'shop', '10.0.0.1']),
    options: fc.subarray(['headers 64', 'half-close']),
    https: fc.constantFrom(undefined, 443),
    proxies: fc.subarray(['10.0.0.0/8', 'fd00::/8']),
  }),
);

test('any table survives its text form, and gives each host to one app', () => {
  fc.assert(
    fc.property(entries, (all) => {
      const table = all.reduce(withEntry, EMPTY_TABLE);
      expect(parseTable(tableText(table, HTTP))).toEqual(table);
      const hosts = table.apps.flatMap((app) => app.hosts);
      expect(hosts).toEqual([...new Set(hosts)]);
    }),
  );
});

test('the lines of a later version stay, unless they belong to an app that leaves', () => {
  const kept = 'http :::80\nthreads 4\napp shop\nweight 2 shop\n';
  expect(tableText(withoutApp(parseTable(`${kept}app blog\nweight 1 blog\n`), 'blog'), HTTP)).toBe(kept);
});

test.each([
  ['shop.test', 'shop.test', 'shop.test'],
  ['/', '/', '/'],
  ['*.shop.test', '*.shop.test', '*.shop.test'],
  ['a.b.shop.test', '*.shop.test', undefined],
  ['*.eu.shop.test', '*.shop.test', undefined],
  ['moved.shop.test', undefined, undefined],
  ['myshop.test', undefined, undefined],
  ['*.test', undefined, undefined],
])('%s conflicts with %s, and for a preview with %s', (host, pattern, forPreview) => {
  const table = parseTable(
    'app shop\napp blog\ndefault shop\nhost shop.test shop\nhost *.shop.test shop\nhost moved.shop.test blog',
  );
  const blog = { name: 'blog', hosts: [host], options: [] };
  expect(findConflicts(table, blog)[0]?.pattern).toBe(pattern);
  expect(findConflicts(table, blog, 'shop')[0]?.pattern).toBe(forPreview);
});
