import { expect, it } from 'vitest';
import { ReadyTimes } from './ready-times.ts';

it('measures each node from when it became ready, and starts again after a break', () => {
  let now = 0;
  const times = new ReadyTimes(() => now);
  const after = (ms: number, ...missing: { node: string }[]) => {
    now += ms;
    return [...times.record(['s1', 's2'], missing).values()];
  };
  expect(after(0, { node: 's2' })).toEqual([0, 0]);
  expect(after(100)).toEqual([100, 0]);
  expect(after(100, { node: 's1' })).toEqual([0, 100]);
  expect(after(100)).toEqual([0, 200]);
});
