import type { EngineContainer, EngineImage } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { dependentContainers, ownNames } from './removable.ts';

const containerLabels = (title: string) => ({
  'org.opencontainers.image.title': title,
  'org.opencontainers.image.version': '1.0.0',
});

const images: EngineImage[] = [
  { id: 'haproxy', names: ['rollcall/haproxy:latest'], labels: containerLabels('rollcall/haproxy') },
  {
    id: 'sidecar',
    names: ['localhost/rollcall/sidecar:latest'],
    labels: containerLabels('rollcall/sidecar'),
  },
  { id: 'debian', names: ['rollcall/debian:trixie', 'debian:trixie-slim'], labels: {} },
  { id: 'shop', names: ['shop:2', 'rollcall/shop:latest'], labels: containerLabels('rollcall/webapp') },
  { id: 'wrapped', names: ['shop:2-node', 'team/shop:4'], labels: { 'rollcall.wrapped': '[]' } },
];

it('removes the images and tags that Rollcall created, but no custom image built from them', () => {
  expect(ownNames(images)).toEqual([
    'rollcall/haproxy:latest',
    'localhost/rollcall/sidecar:latest',
    'rollcall/debian:trixie',
    'shop:2-node',
  ]);
});

it('finds the containers that keep an image, without the lock of this command', () => {
  const containers = [
    { name: 'rollcall-ha', imageId: 'haproxy', labels: {} },
    { name: 'rollcall.lock.rollcall', imageId: 'haproxy', labels: { 'rollcall.lock': '{}' } },
    { name: 'leftover', imageId: 'haproxy', labels: { 'rollcall.temporary': 'true' } },
    { name: 'other', imageId: 'shop', labels: {} },
  ] as unknown as EngineContainer[];
  expect(dependentContainers(ownNames(images), images, containers)).toEqual(['rollcall-ha', 'leftover']);
});

it("recognizes Podman's docker.io names", () => {
  const podman: EngineImage[] = [
    {
      id: 'haproxy',
      names: ['docker.io/rollcall/haproxy:latest'],
      labels: containerLabels('rollcall/haproxy'),
    },
    { id: 'debian', names: ['docker.io/rollcall/debian:trixie'], labels: {} },
    { id: 'empty', names: ['docker.io/rollcall/empty:latest'], labels: {} },
  ];
  const mirrored = {
    id: 'x',
    names: ['example.com/rollcall/os:latest'],
    labels: containerLabels('rollcall/os'),
  };
  expect(ownNames([...podman, mirrored])).toEqual(podman.flatMap(({ names }) => names));
});

it('removes kept tags, which a container only blocks if the image has no other name', () => {
  const kept: EngineImage[] = [
    { id: 'current', names: ['shop:2', 'rollcall-kept/0123456789ab:prod'], labels: {} },
    { id: 'previous', names: ['docker.io/rollcall-kept/ba9876543210:prod'], labels: {} },
  ];
  const containers = kept.map(({ id }) => ({ name: id, imageId: id, labels: {} }) as EngineContainer);
  const names = ownNames(kept);
  expect(names).toEqual(['rollcall-kept/0123456789ab:prod', 'docker.io/rollcall-kept/ba9876543210:prod']);
  expect(dependentContainers(names, kept, containers)).toEqual(['previous']);
});
