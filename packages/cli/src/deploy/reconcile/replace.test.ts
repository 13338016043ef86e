import { expect, it } from 'vitest';
import type { Order } from '../../model/order.ts';
import { foundContainer } from '../../model/test-containers.ts';
import { needsWatch } from './replace.ts';
import type { Batch } from './steps.ts';

function batch(services: readonly string[], order: Order = 'start-first'): Batch {
  const start = services.map((service) => foundContainer(service, { service }));
  return { create: [], start, old: [], why: '', order };
}

const watched = (...batches: Batch[]) => batches.map((each) => needsWatch(each, batches));

it('watches only the first batch of each service before the rollout continues', () => {
  expect(watched(batch(['web']), batch(['web']), batch(['web', 'shop']), batch(['shop']))).toEqual([
    true,
    false,
    true,
    false,
  ]);
});

it('watches every batch that stops first', () => {
  expect(watched(batch(['db'], 'stop-first'), batch(['db'], 'stop-first'))).toEqual([true, true]);
});
