/** Copies recognized data into a volume. Unlike a kept container, that does not expire, and survives a container prune. */

import type { ContainerFiles } from '../../engine/container-files.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { CliError } from '../../model/errors.ts';
import { shortId } from '../../model/kept-name.ts';
import { isBelow } from '../../model/mounts.ts';
import type { Cluster } from '../../state/cluster.ts';
import { abbreviate } from '../../support/message.ts';
import { pathsOf } from './candidates.ts';
import type { Examined } from './examine.ts';
import { mountedPaths } from './written.ts';

/** On the volumes with such copies. Its value is the cluster's name. */
const KEPT_LABEL = 'rollcall.kept-files';
/** The files pass through the machine that deploys, and each deploy adds a copy. */
export const KEPT_BYTES_MAX = 1e9;
export const KEPT_SIZE_TEXT = `${KEPT_BYTES_MAX / 1e9} GB`;

export async function createKeptVolume(volume: string, { name, engine }: Cluster): Promise<string> {
  await engine.volumes.ensure({ name: volume, labels: { [KEPT_LABEL]: name } });
  return volume;
}

/** @throws CliError `ENGINE_FAILED`, in which case the container must stay */
export async function keepCopy(
  { container, locations, disposable, databases }: Examined,
  files: ContainerFiles,
  context: StepContext,
): Promise<void> {
  if (locations.length === 0) return;
  const { id, node } = container;
  const { name, progress } = context;
  progress.waiting(`the files of ${node} to be copied`);
  const into = await createKeptVolume(`${name}-${node}-files-${shortId(id)}`, context);
  const first = databases.filter((path) => locations.some((each) => isBelow(path, each.path)));
  const paths = new Map([...first, ...locations.flatMap(pathsOf)].map((path) => [path, path]));
  const except = [...mountedPaths(container), ...disposable];
  const isWhole = await files
    .copy({ from: { container: id }, into, paths, except, maxBytes: KEPT_BYTES_MAX })
    .catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw error.withAdvice(
        `${node} was not removed. To give up its files, run \`docker rm ${container.name}\`.`,
      );
    });
  const what = abbreviate(locations.map(({ path }) => printablePath(path)));
  progress.warn(
    `the volume ${into} keeps ${isWhole ? 'a copy' : `an incomplete copy (at most ${KEPT_SIZE_TEXT})`} of ${what} from ${node}.`,
  );
}

/** Whoever uploads a file chooses its name. */
export function printablePath(path: string): string {
  return /^[\w./:@+-]+$/.test(path) ? path : JSON.stringify(path.replace(/[\p{Cc}\p{Cf}]/gu, '?'));
}
