import { expect, it } from 'vitest';
import type { FoundContainer } from '../../model/container.ts';
import { foundContainer } from '../../model/test-containers.ts';
import { planRestart } from './restart.ts';

const spec = { image: 'shop:1', env: {}, service: 'web', release: 7 };
const node = (name: string, more: Partial<FoundContainer> = {}) =>
  foundContainer(name, { service: 'web', spec, slot: name, ...more });
const pacing = { atATime: 1 };

it('replaces only the given nodes, by copies in the same slots', () => {
  const [s1, s2, s3] = [node('s1'), node('s2'), node('s3')];
  expect(planRestart([s1, s3], [s1, s2, s3], pacing).flatMap(createdBy)).toEqual([
    { node: 's4', role: 'backend', spec, imageId: s1.imageId, slot: 's1' },
    { node: 's5', role: 'backend', spec, imageId: s3.imageId, slot: 's3' },
  ]);
});

it('stops a node with an exclusive volume first', () => {
  const nodes = [
    node('s1', { mounts: [{ type: 'volume', source: 'data', path: '/data', isWritable: true }] }),
  ];
  expect(planRestart(nodes, nodes, pacing)).toMatchObject([{ batches: [{ order: 'stop-first' }] }]);
});

it('replaces both nodes that an interrupted restart left in a slot', () => {
  const nodes = [node('s1'), node('s2', { slot: 's1' })];
  expect(planRestart(nodes, nodes, pacing)).toMatchObject([
    { batches: [{ old: nodes, create: [{ node: 's3' }] }] },
  ]);
});

it('does not choose between the two releases of an interrupted deploy', () => {
  const nodes = [node('s1'), node('s2', { slot: 's1', spec: { ...spec, image: 'shop:2' } })];
  expect(() => planRestart(nodes, nodes, pacing)).toThrow('its deploy was interrupted');
});
