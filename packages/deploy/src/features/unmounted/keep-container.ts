/** Keeps a stopped container instead of removing it, if it has written anything outside its mounts. */

import type { ContainerFiles } from '../../engine/container-files.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { FoundContainer } from '../../model/container.ts';
import { isRecoverable } from '../../model/errors.ts';
import {
  beyondLimits,
  KEPT_LIMIT_TEXT,
  KEPT_LIMITS,
  keptContainerName,
} from '../../model/kept-containers.ts';
import { allContainers } from '../../state/cluster.ts';
import { removeKeptContainers } from '../../state/kept-containers.ts';
import { all } from '../../support/async.ts';
import type { Examined } from './examine.ts';
import { FEW_PATHS, hasContent, mountedPaths, writtenPaths } from './written.ts';

/**
 * `writtenCount` is from the plan, and the container has kept writing since.
 *
 * @returns whether it is kept
 * @throws CliError `ENGINE_FAILED`, in which case the container must stay
 */
export async function keepContainer(
  container: FoundContainer,
  { disposable, writtenCount = 0 }: Pick<Examined, 'disposable'> & Partial<Pick<Examined, 'writtenCount'>>,
  files: ContainerFiles,
  context: StepContext,
): Promise<boolean> {
  const { id, node } = container;
  const { name, engine, progress } = context;
  // Listing the changes takes as long as a walk through the whole image.
  if (writtenCount <= FEW_PATHS && !(await hasWritten(container, disposable, files))) return false;
  const [bytes, policy] = await Promise.all([files.writtenBytes(id), engine.setRestartPolicy(id, 'no')]);
  // Another command may have removed a worker that has finished its job.
  if (policy === undefined) return false;
  // A container that no release has changed has the number of an earlier one.
  const release = Math.max(...[container, ...allContainers(context)].map(({ spec }) => spec?.release ?? 0));
  await files.keep(id, keptContainerName(container, name, { release, keptAt: new Date(), bytes }));
  const dropped = await removeKeptContainers(context, beyondLimits);
  for (const each of dropped) {
    const text = `the files that ${each.node} wrote outside its volumes in release ${each.release} are deleted, because Rollcall keeps at most ${KEPT_LIMIT_TEXT} and ${KEPT_LIMITS.count} containers for an app`;
    if (each.release === release) progress.warn(`${text}.`);
    else progress.note(text);
  }
  if (dropped.some((each) => each.id === id)) return false;
  await seal(container, files, context).catch((error: unknown) => {
    if (!isRecoverable(error)) throw error;
    progress.warn(
      `${node} is kept for its files, but \`docker start\` could still start it: ${error.message}`,
    );
  });
  return true;
}

/** A container whose files cannot be read counts as one that has written. */
async function hasWritten(
  container: FoundContainer,
  disposable: readonly string[],
  files: ContainerFiles,
): Promise<boolean> {
  const { id } = container;
  try {
    const changes = await files.changes(id);
    const skipped = [...mountedPaths(container), ...disposable];
    return !changes || (await hasContent(id, writtenPaths(changes, skipped), files));
  } catch (error) {
    if (isRecoverable(error)) return true;
    throw error;
  }
}

/** People start all containers after an outage, and this one would be a second writer of its volumes. */
async function seal({ id, networks }: FoundContainer, files: ContainerFiles, { engine }: StepContext) {
  await files.preventStart(id);
  // Podman does not remove a network that a stopped container has.
  await all(networks, (network) => engine.disconnect(network, id));
}
