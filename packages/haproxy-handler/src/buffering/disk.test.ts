import { expect, it } from 'vitest';
import { diskState, judgeSpace } from './disk.ts';

it.each([
  [2, 500, 'ample'],
  [1.9, 500, 'low'],
  [0.9, 500, 'critical'],
  [0.25, 1, 'ample'],
  [0.2, 1, 'low'],
  [0.1, 1, 'critical'],
])('%d of %d GiB free is %s', (free, total, state) => {
  expect(judgeSpace(free * 2 ** 30, total * 2 ** 30)).toBe(state);
});

it('a missing directory is unwritable', async () => {
  expect(await diskState('/proc/nowhere')).toBe('unwritable');
});
