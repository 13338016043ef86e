/** A stand-in serves the ports of the first balancer while that is replaced, so no client has to wait. */
import { type DesiredContainer, type FoundContainer, isLive } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { balancerName, STAND_IN } from '../../model/names.ts';
import { supportsPortHolders } from '../../model/port-holders.ts';
import type { DeployContext } from '../context.ts';
import { whyPortsClose } from '../ports/downtime.ts';
import { readyNow, untilReady } from '../readiness/wait.ts';
import { createAndStart, remove } from './lifecycle.ts';
import type { Replacement } from './steps.ts';

/**
 * Runs `replace`, with a stand-in if it replaces the first balancer. The stand-in has the new configuration, so one that does
 * not work leaves the old balancer untouched.
 *
 * @param serving the nodes that the stand-in must have in rotation
 */
export async function withStandIn(
  replacements: readonly Replacement[],
  serving: readonly string[],
  context: DeployContext,
  replace: () => Promise<void>,
): Promise<void> {
  const first = replacements.find(({ by }) => by.node === balancerName(0));
  const [old] = first?.old ?? [];
  if (!first || !old) return await replace();
  const { by } = first;
  const usesHolders = await canUseHolders(by, old, context);
  warnOfDowntime(old, by, usesHolders, context);
  const hasStandIn = await removeLeftoverStandIn(context);
  try {
    if (usesHolders && !hasStandIn)
      await startStandIn({ ...by, node: STAND_IN, slot: old.slot }, serving, context);
    await replace();
  } catch (error) {
    const hasEngine = !(error instanceof CliError && error.code === 'ENGINE_ABSENT');
    if (hasEngine && !(await isStoodIn(context))) await removeStandIn('rollback', context);
    throw error;
  }
  await removeStandIn(`${by.node} has taken over`, context);
}

/** Removes a stand-in that an interrupted command left, unless clients depend on it. Returns whether it remains. */
export async function removeLeftoverStandIn(context: DeployContext): Promise<boolean> {
  if (await isStoodIn(context)) return true;
  await removeStandIn('left by an interrupted command', context);
  return false;
}

/** After an interruption or a failed rollback, a stand-in may be the only balancer that serves. */
export async function isStoodIn(context: DeployContext): Promise<boolean> {
  return (await isReady(STAND_IN, context)) && !(await isReady(balancerName(0), context));
}

async function canUseHolders(
  { imageId }: DesiredContainer,
  old: FoundContainer,
  { engine }: DeployContext,
): Promise<boolean> {
  // The engine may have deleted the image of a running container.
  const image = await engine.finishedImage(imageId);
  return image ? supportsPortHolders(image.config) : old.heldPorts !== undefined;
}

function warnOfDowntime(
  old: FoundContainer,
  { spec }: DesiredContainer,
  usesHolders: boolean,
  { progress }: DeployContext,
): void {
  const why = usesHolders ? whyPortsClose(old, spec) : 'its image is too old for port holders';
  if (why === undefined || !isLive(old)) return;
  const outlook = usesHolders && !old.heldPorts ? ' Later replacements keep them open.' : '';
  progress.warn(`the ports of ${old.node} will close for a few seconds, because ${why}.${outlook}`);
}

async function startStandIn(
  standIn: DesiredContainer,
  serving: readonly string[],
  context: DeployContext,
): Promise<void> {
  try {
    await createAndStart(standIn, context);
    await untilReady([STAND_IN, ...serving], context);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    await removeStandIn('rollback', context);
    const advice = `${balancerName(0)} was not replaced, because its stand-in with the new configuration failed.`;
    throw error.withAdvice(advice);
  }
}

async function isReady(node: string, context: DeployContext): Promise<boolean> {
  const balancer = await findBalancer(node, context);
  return balancer !== undefined && (await readyNow([balancer], context)).length > 0;
}

async function removeStandIn(why: string, context: DeployContext): Promise<void> {
  const standIn = await findBalancer(STAND_IN, context);
  if (standIn) await remove(standIn, why, context);
}

async function findBalancer(name: string, { read }: DeployContext): Promise<FoundContainer | undefined> {
  return (await read()).containers.find(({ node, role }) => node === name && role === 'balancer');
}
