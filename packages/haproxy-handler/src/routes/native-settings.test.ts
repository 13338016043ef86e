import { parseSettings } from '@rollcall/service-settings';
import { expect, test } from 'vitest';
import { nativeEntries } from './native-settings.ts';
import { settingsEntries } from './settings-entries.ts';

const entries = (...lines: string[]) => nativeEntries('shop', parseSettings(lines.join('\n')));

test('common settings become one entry, and allowed networks become prefixes', () => {
  expect(
    entries(
      'max-body=1KB',
      'allow-from=10.0.0.0/8,cluster',
      'response-header=Cache-Control: a=1, b&c',
      'response-header=-Server',
    ),
  ).toEqual([
    ['shop=NATIVE', 'max-body=1000&allow-from=on&cache-control=a%3D1%2C%20b%26c&server=remove'],
    ['ALLOW:shop:8:0A', 'on'],
  ]);
});

test.each([
  'rate-limit=5',
  'forward-auth=login/verify',
  'allow-from=nonsense',
  'response-header=X-Team: shop',
  'response-header=+Cache-Control: private',
  'response-header=-Cache-Control',
  'response-header=Cache-Control: ä',
  'response-header=Cache-Control: a\nresponse-header=Cache-Control: b',
])('%j leaves all settings to Lua', (line) => {
  expect(entries('timeout=5s', line)).toEqual([]);
});

test('maintenance, a deploy or a guarded neighbor leaves all settings to Lua', () => {
  const isNative = (more: object) =>
    settingsEntries({
      settings: new Map([
        ['shop', parseSettings('timeout=5s')],
        ['admin', parseSettings('allow-from=cluster')],
      ]),
      routes: new Map([['shop', ['/']]]),
      inMaintenance: new Set(),
      inDeploy: new Set(),
      memberAddresses: [],
      ...more,
    }).some(([key]) => key === 'shop=NATIVE');
  expect(isNative({})).toBe(true);
  expect(isNative({ inMaintenance: new Set(['shop']) })).toBe(false);
  expect(isNative({ inDeploy: new Set(['shop']) })).toBe(false);
  expect(isNative({ routes: new Map(Object.entries({ shop: ['/'], admin: ['/admin'] })) })).toBe(false);
});
