import { expect, it } from 'vitest';
import { type LogConfig, logConfig } from './log-config.ts';

const CAP = { 'max-size': '10m', 'max-file': '3' };

it.each<[LogConfig, object]>([
  [{ Type: 'json-file', Config: {} }, CAP],
  [
    { Type: 'json-file', Config: { 'max-file': '9' } },
    { ...CAP, 'max-file': '9' },
  ],
  [{ Type: 'json-file', Config: { 'max-size': '1g' } }, { 'max-size': '1g' }],
  [{ Type: 'json-file', Config: null, Size: '-1B' }, CAP],
  [{ Type: 'json-file', Config: null, Size: '50MB' }, {}],
  [{ Type: 'local' }, {}],
  [{ Type: 'journald' }, {}],
  [{ Type: 'syslog', Config: { tag: 'x' } }, { tag: 'x' }],
])('an engine with %j gets the options %j', (defaults, Config) => {
  expect(logConfig(defaults)).toEqual({ Type: defaults.Type, Config });
});

it("only the user's max-size replaces the default cap", () => {
  expect(logConfig({ Type: 'json-file' }, { tag: 'x' }).Config).toEqual({ ...CAP, tag: 'x' });
  expect(logConfig({ Type: 'json-file' }, { 'max-size': '1g' }).Config).toEqual({ 'max-size': '1g' });
});
