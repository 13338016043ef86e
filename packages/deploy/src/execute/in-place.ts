/** The operations that replace balancers and sidecars under the same names. */

import { type FoundContainer, liveBalancers } from '../model/container.ts';
import { STAND_IN } from '../model/names.ts';
import { ownsPortHolders } from '../model/port-holders.ts';
import type { DeployContext } from '../state/context.ts';
import { keepLogs } from '../state/kept-logs.ts';
import { all } from '../support/async.ts';
import { readyNow, servingNodes } from '../verify/readiness/wait.ts';
import { stop } from './containers.ts';
import { removeAll } from './remove.ts';
import { startAll } from './start.ts';
import type { StepContext } from './step-context.ts';

export async function noteServing(context: StepContext): Promise<void> {
  context.journal.serving = await servingNodes(context);
}

/** A sidecar is removed without a drain: its app stays, and the balancers send it requests while they reach it. */
export async function vacate(
  old: readonly FoundContainer[],
  why: string,
  context: StepContext,
): Promise<void> {
  const { name, engine, progress } = context;
  // `reinstate` creates them again.
  for (const { node, role, spec, imageId } of old)
    if (spec) await engine.keepImage(name, { node, role, spec, imageId });
  // After the stop, this would prolong the time without the container.
  await keepLogs(context, old);
  const stopped = await all(old, async (each) => (each.role === 'balancer' ? await stop(each, context) : ''));
  // This is the last point to interrupt: without its container, the next command would not know about a node.
  context.signal.throwIfAborted();
  await all(old, async (container) => {
    const how = stopped[old.indexOf(container)];
    await engine.remove(container.id);
    progress.done(container.node, `${how && `${how} and `}removed (${why})`);
  });
}

/** Removes the successors of containers, and brings the containers back. */
export async function reinstate(old: readonly FoundContainer[], context: StepContext): Promise<void> {
  const { containers } = await context.read();
  const gone = old.filter(({ id }) => !containers.some((each) => each.id === id));
  const failed = containers.filter(({ node }) => gone.some((each) => each.node === node));
  await all(failed, ({ id }) => context.engine.remove(id));
  const copies = gone.flatMap(({ node, role, slot, spec, imageId }) =>
    spec ? [{ node, role, slot, spec, imageId }] : [],
  );
  await startAll({ create: copies, start: old.filter((each) => !gone.includes(each)) }, context);
}

export function isStandIn({ node, role }: FoundContainer): boolean {
  return role === 'balancer' && node === STAND_IN;
}

/** After an interruption or a failed rollback, a stand-in may be the only balancer that serves. */
export async function isStoodIn(
  containers: readonly FoundContainer[],
  context: DeployContext,
): Promise<boolean> {
  if (!containers.some(isStandIn)) return false;
  const ready = await readyNow(liveBalancers(containers).filter(ownsPortHolders), context);
  return ready.length > 0 && ready.every(isStandIn);
}

/** Removes the stand-in of a replacement that did not finish, unless clients depend on it. */
export async function dismissStandIn(context: StepContext): Promise<void> {
  const { containers } = await context.read();
  if (!(await isStoodIn(containers, context)))
    await removeAll({ containers: containers.filter(isStandIn), why: 'rollback' }, context);
}
