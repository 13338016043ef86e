import fc from 'fast-check';
import { expect, it } from 'vitest';
import { INCOMPLETE_TAG, markerTag, parseSnapshots, tagsOf } from './snapshots.ts';

const description = {
  service: 'db',
  kind: 'postgres',
  reason: 'manual',
  lineage: 'l',
  origin: 'o',
  content: 'data',
} as const;
const stored = { id: 'a', time: '2026-01-01T03:00:00.123456789Z', tags: tagsOf(description) };
const parsed = (...changes: object[]) =>
  parseSnapshots(JSON.stringify(changes.map((each) => ({ ...stored, ...each }))));

it('reads its own tags in any order, whatever the name of the service', () => {
  const names = fc.oneof(fc.constantFrom('kind', 'service', '__proto__'), fc.stringMatching(/^[\w.-]+$/));
  fc.assert(
    fc.property(names, (service) => {
      const own = { ...description, service };
      expect(parsed({ tags: tagsOf(own) }, { tags: tagsOf(own).reverse() })).toMatchObject([own, own]);
    }),
  );
});

it('orders by time across time zones', () => {
  expect(parsed({ id: 'b', time: '2026-01-01T04:00:00+02:00' }, {})).toMatchObject([
    { id: 'a' },
    { id: 'b' },
  ]);
});

it('omits the snapshots of other tools, and the original of an incomplete one', () => {
  expect(
    parsed({}, { id: 'b', original: 'a', tags: [INCOMPLETE_TAG] }, { id: 'c', tags: undefined }),
  ).toEqual([]);
});

it('omits an incomplete snapshot that has kept its tags', () => {
  expect(parsed({}, { id: 'b' }, { id: 'c', tags: [markerTag('b')] })).toMatchObject([{ id: 'a' }]);
});
