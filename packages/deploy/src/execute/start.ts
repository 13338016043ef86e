/** The operations that bring containers up. */

import type { DesiredContainer } from '../model/container.ts';
import { CliError, type CliErrorCode } from '../model/errors.ts';
import { restartPolicyOf } from '../model/extra-settings.ts';
import { distinctVolumes } from '../model/mounts.ts';
import { shortImage } from '../model/release-name.ts';
import { nestedVolumeWarnings } from '../state/volumes/nested.ts';
import { all } from '../support/async.ts';
import { untilPlainReady } from '../verify/readiness/plain.ts';
import { untilReady } from '../verify/readiness/wait.ts';
import { runPostStart } from './container-hooks.ts';
import { create, refreshed, requireExisting, start } from './containers.ts';
import { openPorts } from './holders.ts';
import { reloadProxies } from './reload-proxies.ts';
import type { StepContext } from './step-context.ts';
import type { OperationOf, Starting } from './steps.ts';

/** After these errors, the container is kept. */
const NOT_REMOVED: readonly CliErrorCode[] = ['NOT_READY', 'NODE_DOWN', 'ROUTE_REFUSED'];

export const KEPT_ADVICE =
  'The container was kept, and will serve requests if it becomes ready. Otherwise, fix the cause and run the command again.';

async function createOnce(container: DesiredContainer, context: StepContext): Promise<string> {
  const { created, filled } = context.journal;
  const inheritedVolumes = filled.get(container.spec.service) ?? {};
  filled.delete(container.spec.service);
  const existing = created.get(container);
  if (existing !== undefined) return existing;
  const resolved = { ...container, inheritedVolumes, imageId: await context.imageOf(container) };
  const deployVariables = await context.watch.responses?.bootCheck(resolved);
  const id = await create({ ...resolved, ...(deployVariables && { deployVariables }) }, context);
  created.set(container, id);
  return id;
}

export async function createOnly(container: DesiredContainer, context: StepContext): Promise<void> {
  const { node, role, slot, spec, isPlaceholder } = container;
  const { progress } = context;
  await createOnce(container, context);
  if (isPlaceholder) {
    const volumes = distinctVolumes(await refreshed([container], context));
    const kept = volumes.map(({ source, path }) => `, and the volume ${source} at ${path}`).join('');
    progress.done(node, `created as a placeholder that keeps the image and environment${kept}`);
  } else if (role === 'plain' && slot === undefined && !spec.isJob) {
    for (const warning of (await refreshed([container], context)).flatMap(nestedVolumeWarnings))
      progress.warn(warning);
  }
}

export async function startAll(
  { create: desired, start: existing }: Starting,
  context: StepContext,
): Promise<void> {
  const { engine, progress, journal } = context;
  await all(desired, async (container) => {
    const wasCreated = journal.created.has(container);
    const id = await createOnce(container, context);
    try {
      if (container.role === 'balancer') await openPorts(id, context);
      await engine.start(id);
    } catch (error) {
      // A container that cannot start, such as for a taken port, would block its name.
      // If only the response was lost, it is running, and may have taken a job.
      if (!wasCreated && (await engine.life(id)).state !== 'running') await engine.remove(id);
      throw error;
    }
    journal.started.add(id);
    progress.done(container.node, `started from ${shortImage(container.spec.image)}`);
    await runPostStart({ ...container, id }, context);
  });
  await all(await refreshed(existing, context), (each) => start(each, context));
}

export async function awaitNodes(
  { nodes, keeps, withServing }: OperationOf<'await'>,
  context: StepContext,
): Promise<void> {
  try {
    await untilReady([...new Set([...nodes, ...(withServing ? context.journal.serving : [])])], context);
  } catch (error) {
    throw keeps && error instanceof CliError && NOT_REMOVED.includes(error.code)
      ? error.withAdvice(KEPT_ADVICE)
      : error;
  }
}

export async function awaitPlain(
  { container, ...expected }: OperationOf<'await plain'>,
  context: StepContext,
): Promise<void> {
  const found = await requireExisting(container, context);
  const outcome = await untilPlainReady(found, expected, context);
  // It must return after a reboot, at which it may exit with 0.
  if (outcome === 'ready' && found.finishing === 'unwatched')
    await context.engine.setRestartPolicy(found.id, restartPolicyOf(found.spec?.extras));
  context.progress.done(found.node, outcome);
  if (outcome === 'ready') await reloadProxies(found, context);
}
