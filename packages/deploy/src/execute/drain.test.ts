import { expect, it } from 'vitest';
import { updatePeaks } from './drain.ts';

const ha = { node: 'ha', applied: true };
const ha2 = { node: 'ha2', applied: true };

it('remembers the peak of requests in flight at each balancer', () => {
  const drains = [
    [{ ...ha, inFlight: 2 }, ha2],
    [
      { ...ha, inFlight: 1 },
      { ...ha2, inFlight: 4 },
    ],
    [],
  ];
  const peaks = drains.reduce(updatePeaks, new Map<string, number>());
  expect(Object.fromEntries(peaks)).toEqual({ ha: 2, ha2: 4 });
});
