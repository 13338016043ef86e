import type { Engine } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import type { ProgressEvent } from '@rollcall/docker';
import { expect, it, vi } from 'vitest';
import { requireImage } from './require-image.ts';

function emptyEngine(events: readonly ProgressEvent[] = []) {
  let id: string | undefined;
  const pullImage = vi.fn(async (_: string, onProgress: (event: ProgressEvent) => void) => {
    for (const event of events) onProgress(event);
    id = 'pulled';
  });
  const engine: Partial<Engine> = { host: 'unix:///fake', imageId: async () => id, pullImage };
  return { engine: engine as Engine, pullImage };
}

it.each([
  'rollcall/webapp:0.1.0',
  'docker.io/rollcall/webapp:0.1.0',
  'rollcall-kept/0123456789ab:prod',
  'rollcall-node:0123456789ab',
  '0123456789ab',
  'sha256:0123',
])('does not request %s from Docker Hub', async (image) => {
  const { engine, pullImage } = emptyEngine();
  await expect(requireImage(engine, image, { progress: recordedProgress() })).rejects.toMatchObject({
    code: 'IMAGE_ABSENT',
  });
  expect(pullImage).not.toHaveBeenCalled();
});

it('reports the downloaded bytes of all layers', async () => {
  const { engine } = emptyEngine([
    { id: 'a', status: 'Downloading', progressDetail: { current: 1e6, total: 4e6 } },
    { id: 'b', status: 'Downloading', progressDetail: { current: 2e6, total: 6e6 } },
    { id: 'a', status: 'Download complete', progressDetail: {} },
  ]);
  const progress = recordedProgress();
  expect(await requireImage(engine, 'shop:2', { progress })).toBe('pulled');
  const text = progress.lines.join('\n');
  expect(text.match(/\d+\/\d+ MB/g)).toEqual(['1/4 MB', '3/10 MB', '6/10 MB']);
  expect(text).toContain('pulled shop:2');
});
