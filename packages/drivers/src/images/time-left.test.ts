import { expect, it } from 'vitest';
import { timeLeft } from './time-left.ts';

it.each([
  [0.25, 10_000, ', 30 s left'],
  [0.1, 60_000, ', 9 min left'],
  [0.5, 100, ''],
  [Number.NaN, 5_000, ''],
])('estimates a share of %d after %d ms', (share, ms, text) => {
  expect(timeLeft(share, ms)).toBe(text);
});
