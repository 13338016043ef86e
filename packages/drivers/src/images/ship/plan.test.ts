import fc from 'fast-check';
import { expect, it } from 'vitest';
import { countSharedLayers, planParts } from './plan.ts';

it.each([
  ['an engine without images', [], 0],
  ['the longest common base', [['a'], ['a', 'b', 'x']], 2],
  ['the same layer on another parent', [['x', 'b', 'c']], 0],
  ['an image that is built on this one', [['a', 'b', 'c', 'd']], 3],
])('counts the shared layers for %s', (_, present, expected) => {
  expect(countSharedLayers(['a', 'b', 'c'], present)).toBe(expected);
});

it('starts a new part after each large layer, and sends small layers together', () => {
  expect(planParts([80e6, 1e3, 2e3, 130e6, 1e3, 1e3], 0).map(({ end }) => end)).toEqual([1, 4, 6]);
});

it('sends only the configuration if the engine has every layer', () => {
  expect(planParts([80e6, 1e3], 2)).toEqual([{ start: 2, end: 2 }]);
});

it('sends each missing layer exactly once, in order', () => {
  const property = fc.property(fc.array(fc.nat(20e6)), fc.nat(), (sizes, number) => {
    const shared = number % (sizes.length + 1);
    const indexes = [...sizes.keys()];
    const parts = planParts(sizes, shared);
    expect(parts.flatMap(({ start, end }) => indexes.slice(start, end))).toEqual(indexes.slice(shared));
    expect(parts.at(-1)?.end).toBe(sizes.length);
  });
  fc.assert(property);
});
