import { expect, it } from 'vitest';
import type { FoundContainer } from './container.ts';
import type { Mount } from './mounts.ts';
import { safeOrder } from './safe-order.ts';
import { foundContainer } from './test-containers.ts';

const volume = (source: string, isWritable = true): Mount => ({
  type: 'volume',
  source,
  path: '/data',
  isWritable,
});
const anonymous = (number: number) => volume(String(number).padStart(64, '0'));
const node = (name: string, mount: Mount, more: Partial<FoundContainer> = {}) =>
  foundContainer(name, { mounts: [mount], ...more });

it.each([
  ['no volume', [foundContainer('s1')], 'start-first'],
  ['a read-only volume', [node('s1', volume('db', false))], 'start-first'],
  ['a writable volume', [node('s1', volume('db'))], 'stop-first'],
  ['a writable directory', [node('s1', { ...volume('/srv/db'), type: 'bind' })], 'stop-first'],
  ['a volume that another node shares', [node('s1', volume('db')), node('s2', volume('db'))], 'start-first'],
  [
    'a volume that only a stopped node shares',
    [node('s1', volume('db')), node('s2', volume('db'), { state: 'exited' })],
    'stop-first',
  ],
  [
    'an anonymous volume, like the other nodes',
    [node('s1', anonymous(1)), node('s2', anonymous(2))],
    'stop-first',
  ],
])('a node with %s', (_, nodes, order) => {
  expect(safeOrder(nodes.slice(0, 1), nodes)).toBe(order);
});

it.each([
  ['start-first', 'start-first', 'start-first'],
  ['start-first', undefined, 'stop-first'],
  [undefined, 'start-first', 'stop-first'],
  ['stop-first', 'start-first', 'stop-first'],
] as const)('a writer with the order %s and a successor with %s are replaced %s', (before, after, order) => {
  const mounts = [volume('db')];
  const nodes = [
    foundContainer('s1', {
      mounts,
      spec: { image: 'app', env: {}, extras: { ...(before && { updateOrder: before }) } },
    }),
  ];
  expect(safeOrder(nodes, nodes, { extras: { ...(after && { updateOrder: after }) } })).toBe(order);
});
