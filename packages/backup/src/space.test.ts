import { expect, test, vi } from 'vitest';
import { run } from './program.ts';
import { shortage, watchingSpace } from './space.ts';
import { swapCommand } from './swap/command.ts';

const disk = vi.hoisted(() => ({ bsize: 1e6, blocks: 0, bavail: 0 }));
vi.mock('node:fs', async (original) => ({ ...(await original()), statfsSync: () => disk }));

test.each([
  [100_000, 500],
  [1_000, 50],
])('a disk of %i MB keeps %i MB free', (blocks, reserve) => {
  Object.assign(disk, { blocks, bavail: reserve + 10 });
  expect(shortage('/', 10e6)).toBeUndefined();
  expect(shortage('/', 11e6)?.message).toMatch(new RegExp(`at least 11 MB.* ${reserve} MB must stay free`));
});

test('a swap checks the space with an action that older images accept', async () => {
  Object.assign(disk, { blocks: 100_000, bavail: 500 });
  const parts = [{ name: 'db', live: import.meta.dirname, staged: import.meta.dirname, spared: [] }];
  const status = (checksSpace?: boolean) =>
    swapCommand(JSON.stringify({ action: 'status', kept: '/kept', parts, checksSpace }));
  expect((await status(true)).error).toContain('must stay free');
  expect((await status()).error).toBeUndefined();
});

test('stops a program when the disk is down to its reserve', async () => {
  Object.assign(disk, { blocks: 100_000, bavail: 500 });
  const stopping = new AbortController();
  const sleep = (seconds: string) =>
    watchingSpace('/', stopping, () =>
      run(['sleep', seconds], { signal: stopping.signal, failure: 'FAILED' }),
    );
  await sleep('0.3');
  const running = sleep('60');
  disk.bavail = 499;
  await expect(running).rejects.toMatchObject({ code: 'LOW_SPACE' });
});
