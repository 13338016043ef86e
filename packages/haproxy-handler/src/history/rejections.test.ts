import { beforeEach, expect, it } from 'vitest';
import { LastingRejections } from './rejections.ts';

let rejections: LastingRejections<{ reason: string; nodes: string[] }>;
beforeEach(() => {
  rejections = new LastingRejections();
});
const due = (nodes: string[], now: number) =>
  rejections
    .update(nodes.length > 0 ? [{ reason: 'is held by web', nodes }] : [], now)
    .map(({ nodes, isNew }) => ({ nodes, isNew }));

it('a lasting rejection is reported once, and again for each new node', () => {
  expect(due(['s1'], 0)).toEqual([]);
  expect(due(['s1'], 3_000)).toEqual([{ nodes: ['s1'], isNew: true }]);
  expect(due(['s1'], 9_000)).toEqual([]);
  expect(due(['s1', 's2'], 10_000)).toEqual([{ nodes: ['s2'], isNew: false }]);
});

it('a resolved rejection is reported again if it recurs and persists', () => {
  due(['s1'], 0);
  due(['s1'], 3_000);
  due([], 4_000);
  expect(due(['s1'], 5_000)).toEqual([]);
  expect(due(['s1'], 8_000)).toEqual([{ nodes: ['s1'], isNew: true }]);
});
