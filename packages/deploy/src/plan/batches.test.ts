import { expect, it } from 'vitest';
import type { Strategy } from '../state/workload.ts';
import { inBatches } from './batches.ts';

function sizes(
  count: number,
  { order = 'start-first', ...strategy }: Strategy = {},
  updateParallelism?: number,
) {
  const spec = updateParallelism ? { extras: { updateParallelism } } : undefined;
  return inBatches(Array.from({ length: count }), { ...strategy, order }, spec).map(({ length }) => length);
}

it.each([
  [0, []],
  [1, [1]],
  [4, [1, 1, 1, 1]],
  [5, [1, 2, 2]],
  [10, [1, 3, 3, 3]],
  [30, [1, 10, 10, 9]],
])('replaces %i nodes in a canary and up to three more batches', (count, expected) => {
  expect(sizes(count)).toEqual(expected);
});

it('replaces all nodes together if the canary is skipped', () => {
  expect(sizes(6, { batches: 'all' })).toEqual([6]);
});

it.each(['canary', 'all'] as const)(
  'replaces nodes that stop first one at a time (batches: %s)',
  (batches) => {
    expect(sizes(6, { order: 'stop-first', batches })).toEqual([1, 1, 1, 1, 1, 1]);
  },
);

it("prefers a given size to the service's parallelism, and that to the default", () => {
  expect(sizes(5, { atATime: 3, order: 'stop-first' }, 2)).toEqual([3, 2]);
  expect(sizes(5, { batches: 'all' }, 2)).toEqual([2, 2, 1]);
  expect(sizes(5, {}, 1)).toEqual([1, 1, 1, 1, 1]);
});
