import { expect, it } from 'vitest';
import { NextRelease } from '../../features/releases/record.ts';
import type { Cluster } from '../cluster.ts';
import type { History } from './history.ts';

function mounting(volume: string) {
  const mountedFiles = { '/site': { volume, source: './site', isReadOnly: false, isSmall: false } };
  const spec = { image: 'web', env: {}, extras: { mountedFiles } };
  return { service: 'web', role: 'backend', spec, imageId: undefined } as const;
}

it('removes the copies of dropped and failed releases, unless the app has stored a file in one', async () => {
  const removed: string[] = [];
  const engine = {
    removeVolume: async (volume: string) => removed.push(volume),
    hostFiles: { writtenFile: async (volume: string) => (volume === 'used.rw' ? 'photo.jpg' : undefined) },
  };
  const releases = ['kept', 'dropped.rw', 'used.rw'].map((volume) => ({ services: [mounting(volume)] }));
  const cluster = { name: 'shop', engine, all: [], containers: [] } as unknown as Cluster;
  const next = new NextRelease(cluster, { releases } as unknown as History, [mounting('failed')]);
  releases.splice(1);
  await next.pruneCopies();
  expect(removed).toEqual(['failed', 'dropped.rw']);
});
