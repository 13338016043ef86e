import { expect, it } from 'vitest';
import { startedBy } from '../execute/steps.ts';
import type { FoundContainer } from '../model/container.ts';
import { foundContainer } from '../model/test-containers.ts';
import { outline, planFor } from './test-plans.ts';

const spec = { image: 'shop:1', env: {}, service: 'web', release: 7 };
const node = (name: string, more: Partial<FoundContainer> = {}) =>
  foundContainer(name, { service: 'web', spec, slot: name, ...more });
const restart = (containers: FoundContainer[], all = containers) =>
  planFor(all, { restart: { containers, strategy: { atATime: 1 } } }).steps;

it('replaces only the given nodes, by copies in the same slots', () => {
  const [s1, s2, s3] = [node('s1'), node('s2'), node('s3')];
  expect(startedBy(restart([s1, s3], [s1, s2, s3])).create).toEqual([
    { node: 's4', role: 'backend', spec, imageId: s1.imageId, slot: 's1' },
    { node: 's5', role: 'backend', spec, imageId: s3.imageId, slot: 's3' },
  ]);
});

it('stops a node with an exclusive volume first', () => {
  const nodes = [
    node('s1', { mounts: [{ type: 'volume', source: 'data', path: '/data', isWritable: true }] }),
  ];
  expect(outline(restart(nodes)).slice(0, 3)).toEqual(['create s2', 'retire s1', 'start s2']);
});

it('replaces both nodes that an interrupted restart left in a slot', () => {
  const nodes = [node('s1'), node('s2', { slot: 's1' })];
  expect(outline(restart(nodes))).toEqual(expect.arrayContaining(['start s3', 'remove s1 s2']));
});

it('does not choose between the two releases of an interrupted deploy', () => {
  const nodes = [node('s1'), node('s2', { slot: 's1', spec: { ...spec, image: 'shop:2' } })];
  expect(() => restart(nodes)).toThrow('its deploy was interrupted');
});

it('replaces a stopped node', () => {
  expect(outline(restart([node('s1', { state: 'exited' })]))).toEqual(
    expect.arrayContaining(['start s2', 'remove s1']),
  );
});
