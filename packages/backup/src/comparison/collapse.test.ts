import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it, vi } from 'vitest';
import type { Measure } from '../sources/database.ts';
import { unlessCollapsed } from './collapse.ts';

/** @param latest its measure, or else the download fails */
function backUp(bytes: number, latestBytes: number, now: Measure, latest?: Measure) {
  const measureLatest = vi.fn(async () => latest ?? Promise.reject(new Error('damaged')));
  const snapshot = { id: '4f2a9c1e00', time: 'today', bytes: latestBytes };
  const measuring = { measure: async () => now, measureLatest };
  const saved = buffer(unlessCollapsed(Readable.from([Buffer.alloc(bytes)]), snapshot, measuring));
  return { saved, measureLatest };
}

it('passes a dump that has shrunk a little without a download', async () => {
  const { saved, measureLatest } = backUp(900, 1000, { byte: 900 });
  expect(await saved).toHaveLength(900);
  expect(measureLatest).not.toHaveBeenCalled();
});

it('passes a dump that is only smaller because it is now compressed', async () => {
  expect(await backUp(50, 1000, { byte: 1000 }, { byte: 1000 }).saved).toHaveLength(50);
});

it('rejects the loss of a single key', async () => {
  await expect(backUp(174, 190, { key: 0 }, { key: 1 }).saved).rejects.toThrow(
    'has become empty since its latest snapshot: 4f2a9c1e of today; it has 1 key, and the new dump only 0',
  );
});

it.each([
  ['the download fails', 174],
  ['the dump is too large to keep', 17 * 2 ** 20],
])('compares the sizes if %s', async (_, bytes) => {
  await expect(backUp(bytes, bytes * 11, { key: 0 }).saved).rejects.toThrow(`only ${bytes}`);
  expect(await backUp(bytes, bytes * 9, { key: 0 }).saved).toHaveLength(bytes);
});
