/** Plain containers run their image as it is. There is never more than one running for a service. */

import { allContainers } from '../../cluster/cluster.ts';
import { withEqualImage } from '../../images/retention/equal-images.ts';
import { type DesiredContainer, type FoundContainer, isLive } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { CliError } from '../../model/errors.ts';
import { plainContainers } from '../../model/labels.ts';
import { msg, suggest, type Text } from '../../model/message.ts';
import { defaultPrefix, freeNames } from '../../model/names.ts';
import type { DeployContext } from '../context.ts';
import { followToExit } from '../follow-to-exit.ts';
import { create, remove, retire, start, stop } from '../reconcile/lifecycle.ts';
import { nestedVolumeWarnings } from '../volumes/nested.ts';
import { untilPlainReady } from './ready.ts';

export interface DesiredPlain extends Pick<DesiredContainer, 'spec' | 'imageId'> {
  readonly service: string;
  /** 0 or 1. */
  readonly count: number;
  /** Another service depends on it with `service_healthy`. */
  readonly mustBeHealthy: boolean;
}

/**
 * Starts or replaces the container of a service, and waits until it is ready. A job runs to completion.
 *
 * The old container stops before the new one starts, and is removed only when the new one is ready. So an interruption
 * never loses its anonymous volumes, and a failure restarts it.
 *
 * @throws CliError `JOB_FAILED`, `NODE_DOWN`, `NOT_READY`
 */
export async function reconcilePlain(desired: DesiredPlain, context: DeployContext): Promise<void> {
  const { service, count, spec, imageId } = desired;
  const found = await Promise.all(
    (await containersNow(service, context)).map((each) => withEqualImage(each, imageId, context.engine)),
  );
  if (count === 0) {
    for (const container of found) await remove(container, 'scaled to 0', context);
    return;
  }
  if (spec.isJob) return await runJob(desired, found, context);
  const current = found.find((each) => differences(each, desired).length === 0);
  const old = found.filter((each) => each !== current);
  const container = current ?? (await createSuccessor(desired, old, context));
  if (found.length === 0)
    for (const warning of nestedVolumeWarnings(container)) context.progress.warn(warning);
  try {
    for (const each of old) if (await retire(each, context)) context.progress.done(each.node, 'stopped');
    await start(container, context);
    await untilPlainReady(container, desired.mustBeHealthy, context);
  } catch (error) {
    if (!(error instanceof CliError) || old.length === 0) throw error;
    throw await rollBack(error, container, old, desired, context);
  }
  for (const { id } of old) await context.engine.remove(id);
}

async function containersNow(service: string, context: DeployContext): Promise<FoundContainer[]> {
  return plainContainers(await context.read()).filter((each) => each.service === service);
}

async function createSuccessor(
  { service, spec, imageId }: DesiredPlain,
  old: readonly FoundContainer[],
  context: DeployContext,
): Promise<FoundContainer> {
  const taken = new Set(allContainers(await context.read()).map(({ node }) => node));
  const [node = service] = freeNames(defaultPrefix(service), 1, taken);
  const slot = old[0]?.slot;
  const desired: DesiredContainer = {
    node,
    role: 'plain',
    spec,
    imageId,
    ...(slot !== undefined && { slot }),
  };
  const id = await create(desired, { ...context, containers: old });
  const created = (await containersNow(service, context)).find((each) => each.id === id);
  if (!created) throw new CliError('NODE_DOWN', `${node} was removed by another program`);
  return created;
}

async function rollBack(
  error: CliError,
  failed: FoundContainer,
  old: readonly FoundContainer[],
  { service, mustBeHealthy }: DesiredPlain,
  context: DeployContext,
): Promise<CliError> {
  context.progress.note(`${error.message}; rolling back`);
  let advice: Text = `The previous container of ${service} is running again.`;
  try {
    // After an interrupted update, the oldest is the one that last worked.
    const [oldest] = old.toSorted((a, b) => a.createdAt.getTime() - b.createdAt.getTime());
    const now = await containersNow(service, context);
    const previous = now.filter(({ id }) => id === oldest?.id);
    for (const each of now) if (!previous.includes(each)) await retire(each, context);
    for (const each of previous) await start(each, context);
    // Until here, the failed container shows the next command that the previous one may be retired.
    await context.engine.remove(failed.id);
    context.progress.done(failed.node, 'removed (rollback)');
    for (const each of previous) await untilPlainReady(each, mustBeHealthy, context);
  } catch (second) {
    if (!(second instanceof CliError)) throw second;
    advice = msg`The rollback failed: ${second.message}. See ${suggest('ps')}.`;
  }
  return error.withAdvice(advice);
}

/** The exited container stays, as a record of the run. As in Compose, there is no timeout. */
async function runJob(
  desired: DesiredPlain,
  found: readonly FoundContainer[],
  context: DeployContext,
): Promise<void> {
  const { engine, progress } = context;
  // An interrupted deploy leaves its job running, and a migration must never run twice at once.
  for (const each of found.filter(isLive)) {
    if (each.spec?.isJob) await followToExit(each.id, context);
    else await stop(each, context);
  }
  const container = await createSuccessor(desired, found, context);
  for (const { id } of found) await engine.remove(id);
  await start(container, context);
  const exitCode = await followToExit(container.id, context);
  if (exitCode !== 0) {
    throw new CliError('JOB_FAILED', `the job ${desired.service} exited with code ${exitCode}`, {
      advice: 'Its output is above. No node was replaced.',
    });
  }
  progress.done(container.node, 'completed');
}
