import { expect, it } from 'vitest';
import { isMachineBusy } from './machine.ts';

it.each([
  [8, 2, false],
  [8.5, 2, true],
  [8.5, 4, false],
])('a load of %d on %d cores: busy is %s', (load, cores, isBusy) => {
  expect(isMachineBusy(load, cores)).toBe(isBusy);
});
