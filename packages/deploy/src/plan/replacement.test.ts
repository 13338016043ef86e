import { expect, it } from 'vitest';
import type { Step } from '../execute/steps.ts';
import { foundContainer } from '../model/test-containers.ts';
import type { Strategy, Workload } from '../state/workload.ts';
import type { Batch } from './batches.ts';
import { replacement } from './replacement.ts';
import { operationsOf, outline, planFor } from './test-plans.ts';

function steps(count: number, strategy: Strategy = {}, watchMs = 5_000, extras = {}, desired = {}) {
  const old = Array.from({ length: count }, (_, index) => foundContainer(`s${index + 1}`));
  const spec = { image: 'my-app:2', env: {}, service: 'web', extras };
  const web: Workload = {
    service: 'web',
    role: 'backend',
    count,
    spec,
    imageId: 'sha256:2',
    dependsOn: [],
    strategy,
  };
  return planFor(old, { workloads: [web], ...desired }, { watchMs }).steps;
}

const rollbackOf = (all: readonly Step[]) => outline(all.flatMap(({ rollback }) => rollback ?? []));

it('starts the second batch near the end of the watch of the canary, and later ones while old nodes exit', () => {
  expect(outline(steps(3))).toEqual([
    'start s4',
    'verify s4 2500',
    'start s5',
    'verify s5 0',
    'drain s1 s2 and stop in background',
    'start s6',
    'verify s6 0',
    'drain s3 and keep',
    'verify 5000',
    'remove s1',
    'remove s2',
    'remove s3',
  ]);
  expect(operationsOf(steps(3))).toContainEqual(
    expect.objectContaining({ nodes: ['s5'], completing: ['s4'] }),
  );
  expect(outline(steps(2, {}, 600_000))).toContain('verify s3 597500');
  expect(outline(steps(2, {}, 1_000))).toContain('verify s3 500');
});

it('drains a bad release as soon as the one of a rollback is ready', () => {
  expect(outline(steps(1, {}, 5_000, {}, { whole: 'rollback' }))).toEqual([
    'start s2',
    'verify s2 0',
    'drain s1 and keep',
    'verify 5000',
    'remove s1',
  ]);
});

it.each([
  [{ atATime: 1 }, {}],
  [{}, { updateParallelism: 1 }],
])('never overlaps batches of a fixed size: %j %j', (strategy, extras) => {
  expect(outline(steps(2, strategy, 5_000, extras)).slice(0, 5)).toEqual([
    'start s3',
    'verify s3 5000',
    'drain s1 and stop',
    'start s4',
    'verify s4 0',
  ]);
});

it('watches a single batch alongside the old nodes, and then alone', () => {
  expect(outline(steps(2, { batches: 'all' }))).toEqual([
    'start s3 s4',
    'verify s3 s4 5000',
    'drain s1 s2 and keep',
    'verify 5000',
    'remove s1 s2',
  ]);
});

it('creates a successor before its predecessor stops first, and watches every such batch', () => {
  expect(outline(steps(2, { order: 'stop-first' }))).toEqual([
    ...['create s3', 'retire s1', 'start s3', 'verify s3 5000'],
    ...['create s4', 'retire s2', 'start s4', 'verify s4 5000'],
    ...['remove s1', 'remove s2'],
  ]);
});

it('rolls back batches that stop first in reverse, and never runs both nodes of a slot', () => {
  expect(rollbackOf(steps(2, { order: 'stop-first' }))).toEqual([
    'remove s4',
    'restore s2',
    'remove s3',
    'restore s1',
  ]);
});

it('removes a new node before the old one is back only if that still serves', () => {
  expect(operationsOf(steps(1).flatMap(({ rollback }) => rollback ?? []))).toMatchObject([
    { do: 'remove', containers: [{ node: 's2' }], unlessDisplaced: [{ node: 's1' }] },
    { do: 'restore', containers: [{ node: 's1' }] },
    { do: 'remove', containers: [{ node: 's2' }] },
  ]);
});

it.each([
  ['start-first', true],
  ['stop-first', false],
] as const)('with %s, whether a busy worker may outlast the rollout is %s', (order, mayLeave) => {
  expect(operationsOf(steps(1, { order })).at(-1)).toMatchObject({ do: 'remove', mayLeave });
});

it('watches only the first batch of each service before the rollout continues', () => {
  const given = [['web'], ['web'], ['web', 'shop'], ['shop']].map((services): Batch => {
    const start = services.map((service) => foundContainer(service, { service }));
    return { create: [], start, old: [], why: '', order: 'start-first' };
  });
  expect(outline(replacement(given, 9)).filter((line) => line.startsWith('verify'))).toEqual([
    'verify web 9',
    'verify web 0',
    'verify web shop 9',
    'verify shop 0',
    'verify 9',
  ]);
});
