import { expect, it } from 'vitest';
import { nestedVolumeWarnings } from './nested.ts';

const volume = (source: string, path: string) => ({
  type: 'volume' as const,
  source,
  path,
  isWritable: true,
});

it.each([
  ['/db/data', '/db', [expect.stringContaining('mount data at /db instead')]],
  ['/db', '/db/data', [expect.stringContaining('mount data at /db/data instead')]],
  ['/db', '/db-config', []],
])('a named volume at %s and an anonymous one at %s', (named, anonymous, warnings) => {
  const mounts = [volume('data', named), volume('a'.repeat(64), anonymous)];
  expect(nestedVolumeWarnings({ service: 'db', mounts })).toEqual(warnings);
});
