import { isDrained, readStatuses } from '../../cluster/node-status.ts';
import { displayName, type FoundContainer, isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { DeployContext } from '../context.ts';
import { HealthWatch } from '../readiness/health-watch.ts';
import { ReadyTimes } from '../readiness/ready-times.ts';
import { createWatches, readyNow, untilReady, type Verification } from '../readiness/wait.ts';
import { ResponseWatch } from '../responses/watch.ts';
import { all } from './all.ts';
import { holdingRequests } from './hold.ts';
import {
  create,
  createAndStart,
  drain,
  refreshed,
  remove,
  retire,
  start,
  stop,
  untilIdle,
} from './lifecycle.ts';
import { type Phase, planPhases } from './phases.ts';
import { type Attempt, rollBack } from './rollback.ts';
import type { Batch } from './steps.ts';

/**
 * Replaces nodes, batch by batch. No old node is removed until all new ones have served without a fault, so a rollback
 * is possible until the end.
 *
 * @throws CliError the fault of the new nodes, after the old ones serve again and the new ones are removed
 */
export async function replace(batches: readonly Batch[], context: DeployContext): Promise<void> {
  const stoppingFirst = batches.filter(({ order }) => order === 'stop-first').flatMap(({ old }) => old);
  const services = [...new Set(stoppingFirst.flatMap(({ service }) => service ?? []))];
  for (const service of services) {
    context.progress.note(
      stopFirstNotice(
        service,
        stoppingFirst.filter((each) => each.service === service),
      ),
    );
  }
  await holdingRequests(services, context, () => rollOut(batches, context));
  const old = batches.flatMap((batch) => batch.old.map(({ id }) => ({ id, why: batch.why })));
  await all(await refreshed(old, context), (container) => {
    return remove(container, old.find(({ id }) => id === container.id)?.why ?? '', context);
  });
}

function stopFirstNotice(service: string, old: readonly FoundContainer[]): string {
  const written = old.flatMap(({ mounts }) => mounts).filter(({ isWritable }) => isWritable);
  const paths = [...new Set(written.map(({ path }) => path))].join(', ');
  const reason = paths === '' ? '' : `, so that the two never write to ${paths} together`;
  return `${service}: each old node stops before its successor starts${reason}; the balancers hold requests in the meantime`;
}

async function rollOut(batches: readonly Batch[], context: DeployContext): Promise<void> {
  const old = batches.flatMap((batch) => batch.old);
  const [responses, health] = await Promise.all([
    // With `--watch 0`, a new node only has to become ready.
    context.watchMs > 0 ? ResponseWatch.start(old, context) : undefined,
    HealthWatch.start(old, context),
  ]);
  const watches = { ...createWatches(context), health, responses, times: new ReadyTimes(context.clock.now) };
  const phases = planPhases(batches, context.watchMs);
  const attempts: Attempt[] = [];
  const newNodes = () => attempts.flatMap((attempt) => attempt.newNodes);
  try {
    for (const phase of phases) {
      context.signal.throwIfAborted();
      const verification = { ...watches, others: newNodes(), forMs: phase.forMs };
      const attempt = newAttempt(phase);
      const previous = attempts.at(-1);
      attempts.push(attempt);
      if (phase.order === 'stop-first') await stopFirst(phase, attempt, verification, context);
      else await startFirst(phase, { attempt, previous }, verification, context);
    }
    // After a stop-first batch, the new nodes have already served alone.
    if (!phases.at(-1)?.isLast) return;
    await untilReady([], context, { ...watches, others: newNodes(), forMs: context.watchMs });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw await rollBack(error, attempts, context);
  } finally {
    // After an interruption, the next command must not find nodes that are about to exit.
    await Promise.allSettled(attempts.map(({ stopping }) => stopping));
  }
}

function newAttempt({ order, create, start, old, isNew }: Batch): Attempt {
  const newNodes = [...create, ...start].map(({ node }) => node);
  // The old nodes of an interrupted update may be stopped or drained already.
  const retired = start.length > 0 && !isNew ? old : [];
  return { order, newNodes, retired, awaited: retired };
}

/**
 * The new nodes serve alongside the old ones, and then the old ones stop. Those of the last phase are only drained, so
 * that they are back quickly if the new ones cannot serve alone.
 */
async function startFirst(
  phase: Phase,
  { attempt, previous }: { readonly attempt: Attempt; readonly previous: Attempt | undefined },
  verification: Verification,
  context: DeployContext,
): Promise<void> {
  const { old, canary, isLast } = phase;
  const canaries = canary?.create.map(({ node }) => node) ?? [];
  if (canary) {
    await all(canary.create, (container) => createAndStart(container, context));
    await untilReady(canaries, context, { ...verification, forMs: canary.forMs });
    context.signal.throwIfAborted();
  }
  await all(
    phase.create.filter(({ node }) => !canaries.includes(node)),
    (container) => createAndStart(container, context),
  );
  await all(phase.start, (container) => start(container, context));
  // Nothing watches the new nodes during this wait, so it must end while this phase's old nodes still serve.
  await previous?.stopping;
  await untilReady(
    attempt.newNodes.filter((node) => !canaries.includes(node)),
    context,
    {
      ...verification,
      others: [...verification.others, ...canaries],
      completing: canaries,
      retiring: old.filter(isLive),
    },
  );
  if (attempt.retired.length === 0) {
    attempt.awaited = await readyNow(old, context);
    attempt.retired = isLast ? await notDrained(old, context) : old;
  }
  if (isLast) {
    await all(old, (container) => drain(container, context));
    return;
  }
  attempt.stopping = all(old, (container) => stopAndReport(stop, container, context));
  await (phase.overlapsNext ? untilIdle(old, attempt.stopping, context) : attempt.stopping);
}

/** The old nodes stop, and then the new ones start. */
async function stopFirst(
  batch: Batch,
  attempt: Attempt,
  verification: Verification,
  context: DeployContext,
): Promise<void> {
  // They are created first: that shortens the gap, and a spec that the engine rejects causes none.
  const created = await all(batch.create, async (container) => ({ id: await create(container, context) }));
  const successors = [...(await refreshed(created, context)), ...batch.start];
  await verification.responses?.probeBeforeStop(batch.old, successors);
  if (attempt.retired.length === 0) {
    attempt.awaited = await readyNow(batch.old, context);
    attempt.retired = batch.old.filter((each) => isLive(each) || each.state === 'restarting');
  }
  // An interruption is not checked for between these two steps, because it would leave the service without a node.
  context.signal.throwIfAborted();
  await all(batch.old, (container) => stopAndReport(retire, container, context));
  await all(successors, (container) => start(container, context));
  await untilReady(attempt.newNodes, context, verification);
}

async function stopAndReport(
  action: typeof stop,
  container: FoundContainer,
  context: DeployContext,
): Promise<void> {
  const how = await action(container, context);
  if (how) context.progress.done(displayName(container), how.replace(/,$/, ''));
}

/** Leaves out the nodes that the user has drained: they stay drained after a rollback. */
async function notDrained(
  containers: readonly FoundContainer[],
  { engine }: DeployContext,
): Promise<FoundContainer[]> {
  const live = containers.filter(isLive);
  const statuses = await readStatuses(engine, live);
  return live.filter(({ node }) => !isDrained(statuses.get(node)));
}
