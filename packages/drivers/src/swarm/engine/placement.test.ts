import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from './objects.ts';
import { excludedHosts, misplacedTasks, withPlacement } from './placement.ts';

it.for([
  [[2, 1, 1], 0],
  [[2, 1, 0], 1],
  [[4, 0], 2],
  [[2, 2, 0], 1],
  [[1, 0, 0], 0],
  [[], 0],
] as const)('of the tasks %j, %i must move', ([counts, expected]) => {
  expect(misplacedTasks(counts)).toBe(expected);
});

it('adding that many to the emptiest hosts, and removing as many from the fullest, evens them out', () => {
  const property = fc.property(fc.array(fc.nat(12), { minLength: 1, maxLength: 6 }), (given) => {
    const counts = [...given];
    const extra = misplacedTasks(counts);
    for (const [step, pick] of [
      [1, Math.min],
      [-1, Math.max],
    ] as const) {
      for (let moved = 0; moved < extra; moved++)
        counts.splice(counts.indexOf(pick(...counts)), 1, pick(...counts) + step);
    }
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
  });
  fc.assert(property);
});

it('reads back the hosts that the latest placement excludes', () => {
  const ids = fc.uniqueArray(fc.stringMatching(/^[a-z0-9]{25}$/), { maxLength: 4 });
  const property = fc.property(ids, ids, (before, after) => {
    const spec = withPlacement({ TaskTemplate: {} } as ServiceSpec, 'shop', before);
    expect(excludedHosts(withPlacement(spec, 'shop', after))).toEqual(after);
  });
  fc.assert(property);
});
