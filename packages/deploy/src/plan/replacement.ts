/** The one way to replace the nodes of a service. */

import { call, namesOf, type Operation, type Starting, type Step } from '../execute/steps.ts';
import { type FoundContainer, isLive } from '../model/container.ts';
import type { Order } from '../support/order.ts';
import type { Batch } from './batches.ts';

/** A node takes about this long to start, during which the canary is still the only new node in rotation. */
const HEAD_START_MAX_MS = 2_500;

export const ROLLED_BACK =
  'The deploy was rolled back: the new nodes were removed, and the previous release is in place.';

/**
 * Replaces nodes batch by batch. No old node is removed until all new ones have served without a fault, so a rollback
 * is possible until the end.
 *
 * A service's first batch is watched alongside the old nodes. Later ones only have to become ready and pass their
 * probes, because all new nodes stay under watch until the end, where they serve alone for the watch time.
 *
 * @param alongsideMs how long the first batch is watched alongside the old nodes
 */
export function replacement(batches: readonly Batch[], watchMs: number, alongsideMs = watchMs): Step[] {
  if (batches.length === 0) return [];
  const stopping = inOrder('stop-first', batches).flatMap(({ old }) => old);
  const holds = [...new Set(stopping.flatMap(({ service }) => service ?? []))];
  const notices = holds.map((service) =>
    call('notice', async ({ progress }) => progress.note(stopFirstNotice(service, stopping))),
  );
  const removals = batches.map(
    ({ old, why, order }): Operation => ({
      do: 'remove',
      containers: old,
      why,
      mayLeave: order === 'start-first',
    }),
  );
  return [
    {
      operations: [...notices, ...forward(batches, watchMs, alongsideMs)],
      rollback: {
        operations: backward(batches),
        outcome: ROLLED_BACK,
      },
      cleanup: [concurrently(removals)],
      baseline: batches.flatMap(({ old }) => old),
      holds,
    },
  ];
}

function forward(batches: readonly Batch[], watchMs: number, alongsideMs: number): Operation[] {
  const [first, second] = batches;
  const canary = first?.isCanary && second?.order === 'start-first' ? first : undefined;
  const last = inOrder('start-first', batches).at(-1);
  const watched = new Set<string | undefined>();
  const operations = batches.flatMap((batch, index): Operation[] => {
    const { create, start } = batch;
    const nodes = namesOf(batch);
    const services = [...create.map(({ spec }) => spec), ...start].map(({ service }) => service);
    const forMs = services.every((each) => watched.has(each)) ? 0 : alongsideMs;
    for (const each of services) watched.add(each);
    if (batch.order === 'stop-first')
      return [...createAhead(batch), ...stopFirst(batch), { do: 'verify', nodes, forMs: watchMs }];

    const starting: Operation = { do: 'start', create, start };
    // The second batch starts near the end of the canary's watch, and the old nodes of both leave after it.
    if (batch === canary)
      return [starting, { do: 'verify', nodes, forMs: forMs - Math.min(forMs / 2, HEAD_START_MAX_MS) }];
    const joined = canary && batch === second ? [canary] : [];
    const old = [...joined, batch].flatMap((each) => each.old);
    // A fixed batch size limits the memory, so only the default lets a batch start while old nodes are exiting.
    const stop = canary && batches[index + 1]?.order === 'start-first' ? 'stop in background' : 'stop';
    return [
      starting,
      {
        do: 'verify',
        nodes,
        forMs,
        completing: alongsideMs < watchMs ? [] : joined.flatMap(namesOf),
        retiring: old.filter(isLive),
      },
      // The last old nodes keep running, so that they are back quickly if the new ones cannot serve alone.
      { do: 'drain', containers: old, afterwards: batch === last ? 'keep' : stop },
    ];
  });
  // After a stop-first batch, the new nodes have already served alone.
  return batches.at(-1) === last ? [...operations, { do: 'verify', nodes: [], forMs: watchMs }] : operations;
}

/** This shortens the gap of `stopFirst`, and a spec that the engine rejects causes none. */
export function createAhead({ create }: Starting): Operation[] {
  return create.length > 0 ? [{ do: 'create', containers: create }] : [];
}

export function stopFirst({ create, start, old }: Starting & Pick<Batch, 'old'>): Operation[] {
  if (old.length === 0) return [{ do: 'start', create, start }];
  return [
    { do: 'retire', containers: old, successors: [...create, ...start] },
    { do: 'start', create, start, closesGap: true },
  ];
}

function backward(batches: readonly Batch[]): Operation[] {
  const discard = (group: readonly Batch[]) => {
    const containers = group.flatMap(({ create, start }) => [...create, ...start]);
    return {
      do: 'remove',
      containers,
      why: 'rollback',
      mayLeave: group[0]?.order === 'start-first',
    } as const;
  };
  const restore = (group: readonly Batch[]): Operation => ({
    do: 'restore',
    containers: group.flatMap(({ old }) => old),
    regardless: group.filter(isResumed).flatMap(({ old }) => old),
  });
  // A new node is gone before its predecessor starts, and the failed batch goes first, so that the others keep serving.
  const exclusive = inOrder('stop-first', batches)
    .reverse()
    .flatMap((batch) => [discard([batch]), restore([batch])]);
  // New nodes that have taken over keep serving until the old ones are ready.
  const overlapping = inOrder('start-first', batches);
  const unneeded = overlapping
    .filter((batch) => !isResumed(batch))
    .map((batch) => ({ ...discard([batch]), unlessDisplaced: batch.old }));
  if (overlapping.length === 0) return exclusive;
  return [...exclusive, concurrently([...unneeded, restore(overlapping)]), discard(overlapping)];
}

function concurrently(operations: readonly Operation[]): Operation {
  return { do: 'together', branches: operations.map((operation) => [{ operations: [operation] }]) };
}

const isResumed = ({ start, isNew }: Batch) => start.length > 0 && !isNew;

const inOrder = (order: Order, batches: readonly Batch[]) => batches.filter((each) => each.order === order);

function stopFirstNotice(service: string, old: readonly FoundContainer[]): string {
  const written = old
    .flatMap((each) => (each.service === service ? each.mounts : []))
    .filter(({ isWritable }) => isWritable);
  const paths = [...new Set(written.map(({ path }) => path))].join(', ');
  const reason = paths === '' ? '' : `, so that the two never write to ${paths} together`;
  return `${service}: each old node stops before its successor starts${reason}; the balancers hold requests in the meantime`;
}
