import fc from 'fast-check';
import { expect, it } from 'vitest';
import { differences } from './differences.ts';

const [a, b, c, d] = [{ name: 'a' }, { name: 'b' }, { name: 'c' }, { name: 'd' }];

it('returns only the entries that were removed, replaced or added', () => {
  const newC = { name: 'c', isNew: true };
  expect(differences([a, b, c], [b, newC, d])).toEqual({ had: [a, c], has: [newC, d] });
});

it('misses no difference in lists that are not sorted', () => {
  const list = fc.shuffledSubarray([a, b, c, d]);
  const property = fc.property(list, list, (before, after) => {
    const { had, has } = differences(before, after);
    expect(before.filter((each) => !had.includes(each))).toEqual(after.filter((each) => !has.includes(each)));
  });
  fc.assert(property);
});
