import { expect, it } from 'vitest';
import { type CacheRecord, recordsOfWrap } from './build-cache.ts';

const build = { startedAt: new Date('2026-01-02'), runtimeSize: 132_000_000 };

function record(ID: string, more: Partial<CacheRecord>): CacheRecord {
  return { ID, Description: 'fileop target', Size: 10, CreatedAt: '2026-01-03T00:00:00.123456789Z', ...more };
}

it.each<[string, (parent: string) => Partial<CacheRecord>, Partial<CacheRecord>]>([
  ['20.10', (Parent) => ({ Parent }), { Size: 131_530_698 }],
  ['28', (id) => ({ ' Parents': [id] }), { Description: '[stage-1 2/5] COPY --from=runtime /opt/ /opt/' }],
])("finds a wrap's records on Docker %s, and none of the user's builds", (_, on, copy) => {
  const records = [
    record('built earlier', { CreatedAt: '2026-01-01T00:00:00Z' }),
    record('base', on('built earlier')),
    record('runtime', { ...on('base'), ...copy }),
    record('command', on('runtime')),
    record('built meanwhile', on('base')),
  ];
  expect(recordsOfWrap(records, build)).toEqual(['base', 'runtime', 'command']);
});
