import { expect, it } from 'vitest';
import type { EngineContainer } from '../engine/engine.ts';
import type { EngineImage } from '../engine/image-store.ts';
import { ownNames, usersOf } from './removable.ts';

const labelsOf = (title: string) => ({
  'org.opencontainers.image.title': title,
  'org.opencontainers.image.version': '1.0.0',
});

const images: EngineImage[] = [
  { id: 'haproxy', names: ['rollcall/haproxy:latest'], labels: labelsOf('rollcall/haproxy') },
  { id: 'sidecar', names: ['localhost/rollcall/sidecar:latest'], labels: labelsOf('rollcall/sidecar') },
  { id: 'debian', names: ['rollcall/debian:trixie', 'debian:trixie-slim'], labels: {} },
  { id: 'shop', names: ['shop:2', 'rollcall/shop:latest'], labels: labelsOf('rollcall/webapp') },
  { id: 'wrapped', names: ['shop:2-node', 'team/shop:4'], labels: { 'rollcall.wrapped': '[]' } },
];

it('removes what Rollcall made, under the names that it gave, and nothing that people built from it', () => {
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
    { name: 'other', imageId: 'shop', labels: {} },
  ] as unknown as EngineContainer[];
  expect(usersOf(ownNames(images), images, containers)).toEqual(['rollcall-ha']);
});
