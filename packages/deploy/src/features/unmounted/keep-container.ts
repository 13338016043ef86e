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
import { readRemovable } from '../../state/kept-containers.ts';
import { all } from '../../support/async.ts';
import { FEW_PATHS, hasContent, mountedPaths, writtenPaths } from './written.ts';

const LIMITS_TEXT = `${KEPT_LIMIT_TEXT}, ${KEPT_LIMITS.count} containers, or ${KEPT_LIMITS.images} images of a service in one release`;

interface Keeping {
  readonly files: ContainerFiles;
  readonly disposable: readonly string[];
  /** How many paths the plan has found. The container has kept writing since. */
  readonly writtenCount: number;
  /** The number of the current release, which the container's own lacks if that release did not change it. */
  currentRelease(): Promise<number>;
}

/**
 * @returns whether the container is kept
 * @throws CliError `ENGINE_FAILED`, in which case the container must stay
 */
export async function keepContainer(
  container: FoundContainer,
  { files, disposable, writtenCount, currentRelease }: Keeping,
  context: StepContext,
): Promise<boolean> {
  const { id, spec } = container;
  const { name, engine, progress } = context;
  // Listing the changes takes as long as a walk through the whole image.
  if (writtenCount <= FEW_PATHS && !(await hasWritten(container, disposable, files))) return false;
  const [bytes, policy, current] = await Promise.all([
    files.writtenBytes(id),
    engine.setRestartPolicy(id, 'no'),
    currentRelease(),
  ]);
  // Another command may have removed a worker that has finished its job.
  if (policy === undefined) return false;
  const release = Math.max(spec?.release ?? 0, current);
  await files.keep(id, keptContainerName(container, name, { release, keptAt: new Date(), bytes }));
  const [kept] = await Promise.all([readRemovable(context), seal(container, files, context)]);
  const dropped = beyondLimits(kept);
  await all(dropped, async (each) => {
    await engine.remove(each.id);
    const text = `the files that ${each.node} wrote outside its volumes in release ${each.release} are deleted, because the kept containers exceed their limits (${LIMITS_TEXT})`;
    if (each.id === id) progress.warn(`${text}.`);
    else progress.note(text);
  });
  return kept.some((each) => each.id === id && !dropped.includes(each));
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
async function seal(
  { id, node, networks }: FoundContainer,
  files: ContainerFiles,
  { engine, progress }: StepContext,
): Promise<void> {
  try {
    await files.preventStart(id);
    // Podman does not remove a network that a stopped container has.
    const removable = networks.filter((network) => !['host', 'none'].includes(network));
    await all(removable, (network) => engine.disconnect(network, id));
  } catch (error) {
    if (!isRecoverable(error)) throw error;
    progress.warn(`${node} is kept for its files, and must not be started: ${error.message}`);
  }
}
