/** Gets the files back from a kept container. */

import { posix } from 'node:path';
import { CliError } from '../../model/errors.ts';
import type { KeptContainer } from '../../model/kept-containers.ts';
import { shortId } from '../../model/kept-name.ts';
import type { Cluster } from '../../state/cluster.ts';
import { msg, suggest } from '../../support/message.ts';
import { printablePath } from './keep-copy.ts';
import { isWithin, mountedPaths, planDownloads, writtenPaths } from './written.ts';

/**
 * @param kept the newest first
 * @param name a container's ID, or a node or a service, which selects its newest kept container
 * @throws CliError `NODE_UNKNOWN`
 */
export function findKeptContainer(kept: readonly KeptContainer[], name: string): KeptContainer {
  const found = kept.find(({ id, node, service }) => [shortId(id), id, node, service].includes(name));
  if (found) return found;
  throw new CliError('NODE_UNKNOWN', `no files are kept for "${name}"`, {
    advice: msg`${suggest('files')} lists the replaced containers that have written files outside their volumes.`,
  });
}

export interface KeptFiles {
  readonly paths: readonly string[];
  /** A tar archive of those paths, with names that are relative to the container's root. */
  archive(): AsyncIterable<Buffer>;
}

/**
 * @param selected files and directories; none selects all
 * @throws CliError also `FILE_UNFIT`, `HOST_UNREACHABLE`
 */
export async function readKeptFiles(
  container: KeptContainer,
  selected: readonly string[],
  { engine: { files } }: Pick<Cluster, 'engine'>,
): Promise<KeptFiles> {
  const { id, node, host } = container;
  const changes = await files?.changes(id);
  if (!files || !changes)
    throw new CliError(
      'HOST_UNREACHABLE',
      `${node} is on the host ${host}, to which there is no connection`,
      {
        advice: `On that host, find the container with \`docker ps --all --filter name=${id}\`, and use \`docker cp\`.`,
      },
    );
  const mounted = mountedPaths(container);
  const written = writtenPaths(changes, mounted).sort();
  const outer = selected.map((path) => posix.resolve('/', path));
  const missing = outer.find((each) => !written.some((path) => isWithin(path, each)));
  if (missing !== undefined)
    throw new CliError('FILE_UNFIT', `${node} has written nothing at ${printablePath(missing)}`, {
      advice: msg`${suggest(`files ${shortId(id)}`)} lists its files.`,
    });
  const paths = written.filter((path) => outer.length === 0 || outer.some((each) => isWithin(path, each)));
  // The newest changes of an SQLite database are in its log.
  const logs = outer
    .map((path) => `${path}-wal`)
    .filter((path) => changes.has(path) && !paths.includes(path));
  const whole = [...paths, ...logs];
  return { paths: whole, archive: () => files.archive(id, planDownloads(whole, changes, mounted)) };
}
