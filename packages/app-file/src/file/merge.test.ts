import fc from 'fast-check';
import { expect, it } from 'vitest';
import { mergedExtensions, withExtensions } from './merge.ts';
import { parseResolved, parseWritten } from './yaml.ts';

const merged = (...texts: string[]) =>
  mergedExtensions(texts.map((text, index) => ({ path: `/app/${index}.yaml`, text })));

const BASE = `
x-rollcall: { host: a, https: true }
x-guards: &guards { set: { basic-auth: "a:b", max-body: 1MB } }
services:
  web: { x-rollcall: { <<: *guards, route: a.test, before-deploy: [a, b] } }`;

it('leaves a single file to Compose', async () => {
  expect(await merged(BASE)).toEqual({ services: {} });
});

it('an override merges mappings and replaces lists', async () => {
  const override =
    'x-rollcall: { host: b }\nservices: { web: { x-rollcall: { before-deploy: [c], set: { max-body: 2MB } } } }';
  expect(await merged(BASE, override)).toEqual({
    top: { host: 'b', https: true },
    services: {
      web: { route: 'a.test', 'before-deploy': ['c'], set: { 'basic-auth': 'a:b', 'max-body': '2MB' } },
    },
  });
});

it('follows !reset and !override', async () => {
  const override =
    'x-rollcall: !override { http: 81 }\nservices: { web: { x-rollcall: { set: !reset {}, route: !reset null } } }';
  expect(await merged(BASE, override)).toEqual({
    top: { http: 81 },
    services: { web: { 'before-deploy': ['a', 'b'] } },
  });
});

it('a service inherits the keys of the one that it extends', async () => {
  const { services } = await merged(`${BASE}\n  admin: { extends: web, x-rollcall: { route: b.test } }`);
  expect(services).toMatchObject({ admin: { route: 'b.test', set: { 'basic-auth': 'a:b' } } });
});

it('does not bring back what Compose has dropped', () => {
  const document = { services: { web: { 'x-rollcall': {} }, db: {} } };
  const extensions = { services: { web: { route: '/' }, db: { route: '/db' }, inactive: { route: '/a' } } };
  expect(withExtensions(document, extensions)).toEqual({
    services: { web: { 'x-rollcall': { route: '/' } }, db: {} },
  });
});

it('a value that looks like a number keeps its text', () => {
  const numeric = fc.stringMatching(/^(0x[0-9A-F]{1,40}|\d{1,30}|\d{1,4}e\d{1,4}|\d\.\d{1,25})$/);
  fc.assert(
    fc.property(numeric, (text) => {
      expect(String((parseResolved(`A: ${text}`, true) as { A: unknown }).A)).toBe(text);
    }),
    { numRuns: 300 },
  );
});

it('tells an empty service from one that is reset', () => {
  expect(parseWritten('services:\n  web:\n  old: !reset null')).toEqual({ services: { web: {}, old: null } });
});
