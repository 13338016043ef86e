/** The operations that take old containers out of service, in ways that a rollback can revert. */

import { isDeepStrictEqual } from 'node:util';
import { displayName, type FoundContainer, isLive } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { allContainers } from '../state/cluster.ts';
import { readWithMarkers } from '../state/markers.ts';
import { isDrained, readStatus, readStatuses, setDrained, workerState } from '../state/node-status.ts';
import { pendingRelease } from '../state/pending.ts';
import { all } from '../support/async.ts';
import { msg, suggest } from '../support/message.ts';
import { readyNow, untilReady } from '../verify/readiness/wait.ts';
import { refreshed, start, stop } from './containers.ts';
import { untilIdle } from './drain.ts';
import { JOB_PATIENCE_MS } from './remove.ts';
import type { StepContext } from './step-context.ts';
import type { ContainerRef, OperationOf } from './steps.ts';

export async function drainOld(
  { containers, afterwards }: OperationOf<'drain'>,
  context: StepContext,
): Promise<void> {
  const { journal, progress, watch } = context;
  await watch.during(() => journal.stopping);
  const old = await noteDisplaced(containers, context, { skipsDrained: afterwards === 'keep' });
  const draining = await signalDrain(
    old.map(({ container }) => container),
    context,
  );
  const busy = await watch.during((signal) =>
    all(draining, async (container) => {
      const isWorker = old.some((each) => each.container === container && each.isWorker);
      // A worker that is kept has the rest of the watch to finish its job.
      if (isWorker && afterwards === 'keep') return [];
      progress.waiting(`${displayName(container)} to finish its requests`);
      const isIdle = await untilIdle(
        container,
        { ...context, signal },
        isWorker ? JOB_PATIENCE_MS : undefined,
      );
      if (afterwards === 'keep') progress.done(displayName(container), 'drained');
      return isWorker && !isIdle ? [container] : [];
    }),
  );
  if (afterwards === 'keep') return;
  // A stop cannot be reverted before the job is over, so a busy worker stays drained until the cleanup.
  const idle = old.map(({ container }) => container).filter((each) => !busy.flat().includes(each));
  journal.stopping = all(idle, (each) => stopAndReport(each, context));
  if (afterwards === 'stop') await watch.during(() => journal.stopping);
  // The next batch's drain reports a failure.
  else journal.stopping.catch(() => undefined);
}

/**
 * At a reboot, Docker starts a stopped container whose policy is `always` or `on-failure`, and any that exited without
 * `docker stop`. It never starts one that has not run yet, such as the successor (`restore` in moby's daemon/daemon.go).
 */
export async function retire(
  { containers, successors = [] }: OperationOf<'retire'>,
  context: StepContext,
): Promise<void> {
  const { engine, journal, watch } = context;
  await watch.responses?.probeBeforeStop(
    await refreshed(containers, context),
    await refreshed(successors, context),
  );
  const old = await noteDisplaced(containers, context, { skipsDrained: false });
  // This is the last point to interrupt, because the service has no node from here until the successor starts.
  if (successors.length > 0) context.signal.throwIfAborted();
  await finishWork(
    old.flatMap(({ container, isWorker }) => (isWorker ? [container] : [])),
    context,
  );
  await all(old, async ({ container }) => {
    await stopAndReport(container, context);
    const policy = await engine.setRestartPolicy(container.id, 'no');
    if (container.compose && policy !== undefined) journal.restartPolicies.set(container.id, policy);
  });
}

/** Drains workers whose successors have to wait. Other commands get the lock for as long as a long job takes. */
async function finishWork(workers: readonly FoundContainer[], context: StepContext): Promise<void> {
  const { engine, clock, progress, watch } = context;
  const draining = await signalDrain(workers, context);
  const isIdle = await all(draining, (each) => untilIdle(each, { engine, clock }, JOB_PATIENCE_MS));
  const busy = draining.filter((_, index) => !isIdle[index]);
  if (busy.length === 0) return;
  await withoutLock(context, () => {
    progress.waiting(`the last job of ${busy.map(displayName).join(', ')}`);
    return watch.during((signal) =>
      all(busy, (each) =>
        untilIdle(each, { ...context, signal }, undefined, (now) => now?.phase !== 'draining'),
      ),
    );
  });
}

/** @throws CliError `CLUSTER_TAKEN_OVER` if another command has made the rest of the plan obsolete */
async function withoutLock(context: StepContext, wait: () => Promise<unknown>): Promise<void> {
  const state = async () => {
    const [cluster, marked] = await Promise.all([context.read(), readWithMarkers(context)]);
    return [pendingRelease(marked), ...allContainers(cluster).map(({ id }) => id)];
  };
  const before = await state();
  await context.unlock();
  const [outcome] = await Promise.allSettled([wait()]);
  if (!isDeepStrictEqual(await context.relock().then(state).catch(asLostLock), before)) {
    throw new CliError(
      'CLUSTER_TAKEN_OVER',
      'another command changed the cluster while a worker finished its job',
      {
        advice: msg`Check the cluster with ${suggest('ps')}. If you still want this change, run the command again.`,
      },
    );
  }
  if (outcome.status === 'rejected') throw outcome.reason;
}

/** A rollback must not run without the lock, or without knowing what other commands have changed. */
function asLostLock(error: unknown): never {
  if (!(error instanceof CliError) || error.code !== 'ENGINE_FAILED') throw error;
  throw new CliError('CLUSTER_TAKEN_OVER', `could not resume after a worker's job: ${error.message}`, {
    advice: msg`Check the cluster with ${suggest('ps')}, then run the command again.`,
    cause: error,
  });
}

export async function restore(
  { containers, regardless }: OperationOf<'restore'>,
  context: StepContext,
): Promise<void> {
  const { engine, journal } = context;
  const displaced = containers.filter((each) => journal.displaced.has(each.id) || regardless.includes(each));
  const awaited = await all(await refreshed(displaced, context), async (container) => {
    const { id, node } = container;
    const wasReady = regardless.some((each) => each.id === id) || journal.displaced.get(id)?.wasReady;
    if (!isLive(container)) await start(container, context);
    else if (container.state !== 'paused') {
      const status = await readStatus(engine, container);
      await setDrained(engine, container, false);
      if (status?.phase === 'draining') {
        if (workerState(status)) {
          context.progress.done(displayName(container), 'takes new jobs again after its current one');
          return [];
        }
        // A node of an earlier Rollcall version completes its drain first, which may exceed the ready timeout.
        await untilIdle(container, context, undefined, (now) => now?.phase !== 'draining');
      }
    }
    return wasReady ? [node] : [];
  });
  if (awaited.flat().length > 0) await untilReady(awaited.flat(), context);
}

/** Without its successor, a node that an interrupted rollout has drained would look like one that the user has drained. */
export async function undrainInterrupted(
  containers: readonly FoundContainer[],
  { engine, progress }: StepContext,
): Promise<void> {
  await all(containers, async (container) => {
    if (!isDrained(await readStatus(engine, container))) return;
    await setDrained(engine, container, false);
    progress.done(container.node, 'undrained');
  });
}

/** Records which containers a rollback has to bring back. With `skipsDrained`, those that the user has drained stay so. */
async function noteDisplaced(
  containers: readonly ContainerRef[],
  context: StepContext,
  { skipsDrained }: { readonly skipsDrained: boolean },
): Promise<{ container: FoundContainer; isWorker: boolean }[]> {
  const found = await refreshed(containers, context);
  const nodes = found.filter((each) => each.role !== 'plain' && isLive(each));
  const [ready, statuses] = await Promise.all([
    nodes.length > 0 ? readyNow(nodes, context) : nodes,
    readStatuses(context.engine, nodes),
  ]);
  return found.map((container) => {
    const status = statuses.get(container.node);
    const isUp = isLive(container) || container.state === 'restarting';
    if (isUp && !(skipsDrained && isDrained(status)))
      context.journal.displaced.set(container.id, { wasReady: ready.includes(container) });
    return { container, isWorker: workerState(status) !== undefined };
  });
}

/** An old node that is too broken to drain must not block its replacement. @returns those that received the signal */
async function signalDrain(
  containers: readonly FoundContainer[],
  { engine }: StepContext,
): Promise<FoundContainer[]> {
  const running = containers.filter(({ role, state }) => role === 'backend' && state === 'running');
  const signaled = await all(running, async (container) => {
    try {
      await setDrained(engine, container, true);
      return [container];
    } catch (error) {
      if (error instanceof CliError && error.code === 'NODE_DOWN') return [];
      throw error;
    }
  });
  return signaled.flat();
}

async function stopAndReport(container: FoundContainer, context: StepContext): Promise<void> {
  const how = await stop(container, context);
  if (how) context.progress.done(displayName(container), how.replace(/,$/, ''));
}
