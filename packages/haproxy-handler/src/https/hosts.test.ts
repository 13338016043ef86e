import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hostsToServe, parseHostRules } from './hosts.ts';

const routes = ['/', '/api', 'tcp:5432', '10.0.0.1', 'shop.example.com/cart', 'shop.example.com', 'a.b.org'];
const served = (rules?: string) => [
  ...hostsToServe(routes, rules === undefined ? rules : parseHostRules(rules)),
];

describe('hosts that get a certificate', () => {
  it('are those of all routes', () => {
    expect(served()).toEqual(['shop.example.com', 'a.b.org']);
  });
  it('are only those that the operator names, with a route or without', () => {
    expect(served('www.example.com')).toEqual(['www.example.com']);
  });
  it('are the hosts of routes below a name with a wildcard', () => {
    expect(served('*.b.org, www.b.org')).toEqual(['www.b.org', 'a.b.org']);
    expect(served('*.a.b.org')).toEqual([]);
  });
});

it.each([
  ['Shop.Example.com., *.münchen.example', ['shop.example.com', '*.xn--mnchen-3ya.example']],
  ['shop.example.com/cart', undefined],
  ['*', undefined],
  ['a.org,,b.org', undefined],
  ['10.0.0.1', undefined],
  ['tcp:80', undefined],
])('reads the rules %s', (text, rules) => {
  expect(parseHostRules(text)).toEqual(rules);
});

it('reads any list of hosts and wildcards, in any case and with whitespace', () => {
  const rule = fc.stringMatching(/^(\*\.)?([a-w][a-z0-9]{0,8}\.){1,3}[a-z]{2,5}$/);
  fc.assert(
    fc.property(fc.array(rule, { minLength: 1 }), fc.constantFrom(',', ', ', ' ,\t'), (rules, separator) => {
      expect(parseHostRules(rules.join(separator).toUpperCase())).toEqual(rules);
    }),
  );
});
