import { expect, it } from 'vitest';
import { CheckPace } from './check-pace.ts';

it('slows down only after consecutive slow checks', () => {
  const pace = new CheckPace();
  const pauses = [600, 20, 600, 5_000, 5_000, 20].map((checkMs) => pace.pauseMs(checkMs));
  expect(pauses).toEqual([200, 200, 200, 600, 1_000, 200]);
});

it('pauses longer during a watch, but not beyond its end', () => {
  expect([3_000, 30, -5].map((dueMs) => new CheckPace().pauseMs(20, dueMs))).toEqual([500, 30, 0]);
});
