import { expect, it } from 'vitest';
import { foundContainer } from '../../model/test-containers.ts';
import type { Batch } from './batches.ts';
import { planNodes } from './nodes.ts';

const WATCH_MS = 5_000;

function batches(count: number, more: Partial<DesiredNodes> = {}): Batch[] {
  const old = Array.from({ length: count }, (_, index) => foundContainer(`s${index + 1}`));
  const spec = { image: 'my-app:2', env: {}, service: 'web' };
  const desired = { service: 'web', count, prefix: 's', replace: true, spec, imageId: 'sha256:2', ...more };
  return planNodes(old, [], desired).after.flatMap((step) => (step.do === 'replace' ? step.batches : []));
}

/** For each phase: the number of nodes, the canary's wait, and the wait of all. */
const waits = (given: readonly Batch[], watchMs = WATCH_MS) =>
  planPhases(given, watchMs).map(({ old, canary, forMs }) => [old.length, canary?.forMs, forMs]);

it('starts the second batch near the end of the watch of the canary', () => {
  expect(waits(batches(10))).toEqual([
    [4, 2_500, 0],
    [3, undefined, 0],
    [3, undefined, 0],
  ]);
  expect(waits(batches(2), 600_000)).toEqual([[2, 597_500, 0]]);
  expect(waits(batches(2), 1_000)).toEqual([[2, 500, 0]]);
  expect(planPhases(batches(2), WATCH_MS)).toMatchObject([
    { canary: { create: [{ node: 's3' }] }, create: [{ node: 's3' }, { node: 's4' }], isLast: true },
  ]);
});

it.each<Partial<DesiredNodes>>([
  { atATime: 1 },
  { spec: { image: 'my-app:2', env: {}, service: 'web', extras: { updateParallelism: 1 } } },
])('never overlaps batches of a fixed size: %j', (more) => {
  expect(waits(batches(2, more))).toEqual([
    [1, undefined, WATCH_MS],
    [1, undefined, 0],
  ]);
});

it('starts a batch while drained nodes exit, unless the size is fixed or they stop first', () => {
  const overlaps = (more?: Partial<DesiredNodes>) =>
    planPhases(batches(4, more), WATCH_MS).map(({ overlapsNext }) => overlapsNext);
  expect(overlaps()).toEqual([true, true, false]);
  expect(overlaps({ atATime: 2 })).not.toContain(true);
  expect(overlaps({ order: 'stop-first' })).not.toContain(true);
});

it('watches a single batch for the whole time', () => {
  expect(waits(batches(1))).toEqual([[1, undefined, WATCH_MS]]);
  expect(waits(batches(3, { skipsCanary: true }))).toEqual([[3, undefined, WATCH_MS]]);
});

it('watches every batch that stops first for the whole time', () => {
  expect(waits(batches(2, { order: 'stop-first' }))).toEqual([
    [1, undefined, WATCH_MS],
    [1, undefined, WATCH_MS],
  ]);
});

it('watches only the first batch of each service before the rollout continues', () => {
  const given = [['web'], ['web'], ['web', 'shop'], ['shop']].map((services): Batch => {
    const start = services.map((service) => foundContainer(service, { service }));
    return { create: [], start, old: [], why: '', order: 'start-first' };
  });
  expect(planPhases(given, WATCH_MS).map(({ forMs }) => forMs)).toEqual([WATCH_MS, 0, WATCH_MS, 0]);
});
