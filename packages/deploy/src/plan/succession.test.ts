import { expect, it } from 'vitest';
import { foundContainer } from '../model/test-containers.ts';
import { blocks, rejectHandovers } from './succession.ts';

const plain = (service: string, volume: string) => ({
  service,
  role: 'plain' as const,
  imageId: 'sha256:1',
  dependsOn: [],
  count: 1,
  spec: { image: 'db', env: {}, volumes: { '/db': `${volume}:/db` } },
});
const running = [foundContainer('db1', plain('db', 'data'))];

it('rejects moving data between two services that both remain', () => {
  expect(() => rejectHandovers([plain('db', 'new'), plain('legacy', 'data')], running)).toThrow(
    'legacy cannot take over data while db writes to it',
  );
  expect(() => rejectHandovers([plain('renamed', 'data')], running)).not.toThrow();
});

it('stops a renamed writer first once its file no longer has start-first', () => {
  const mounts = [{ type: 'volume' as const, source: 'data', path: '/db', isWritable: true }];
  const old = foundContainer('s1', {
    mounts,
    spec: { image: 'db', env: {}, extras: { updateOrder: 'start-first' } },
  });
  expect(blocks([old], plain('db', 'data'))).toBe(true);
});
