import { expect, it } from 'vitest';
import { safeOrder } from './safe-order.ts';
import { foundContainer } from './test-containers.ts';

it.each([
  ['start-first', 'start-first', 'start-first'],
  ['start-first', undefined, 'stop-first'],
  [undefined, 'start-first', 'stop-first'],
  ['stop-first', 'start-first', 'stop-first'],
] as const)('a writer with the order %s and a successor with %s are replaced %s', (before, after, order) => {
  const mounts = [{ type: 'volume' as const, source: 'data', path: '/data', isWritable: true }];
  const nodes = [
    foundContainer('s1', {
      mounts,
      spec: { image: 'app', env: {}, extras: { ...(before && { updateOrder: before }) } },
    }),
  ];
  expect(safeOrder(nodes, nodes, { extras: { ...(after && { updateOrder: after }) } })).toBe(order);
});
