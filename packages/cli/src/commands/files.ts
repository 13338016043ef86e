import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { CliError, counted, KEPT_RELEASES, shortId } from '@rollcall/deploy';
import {
  findKeptContainer,
  KEPT_LIMIT_TEXT,
  type KeptFiles,
  printablePath,
  readKeptContainers,
  readKeptFiles,
} from '@rollcall/deploy/internal';
import { clusterOptions, filePath, json, target } from '../options/common-options.ts';
import { flag, list } from '../options/options.ts';
import { keptLine, keptText } from '../output/kept-text.ts';
import { sizeText } from '../output/snapshots-text.ts';
import { type CommandHost, defineCommand } from './command.ts';
import { requireNewFile, saveDownload } from './data-files.ts';
import { openCluster } from './open-cluster.ts';

export const files = defineCommand({
  usage: 'files [container] [paths..]',
  summary: 'Recover the files that a replaced container has written',
  details: [
    'A container that has written files outside its volumes is kept when it is replaced or removed. It stays while its ' +
      `release is among the last ${KEPT_RELEASES}, within ${KEPT_LIMIT_TEXT} for the app, and it cannot start.`,
    'Without arguments, the command lists these containers. With one of them, it lists the paths that it has written, ' +
      'and --output downloads them as a tar archive.',
  ],
  options: {
    container: target({
      description: 'ID of a kept container, or a service or node for its newest one',
    }),
    paths: list(filePath({ description: 'Files and directories in the container; omit them for all' })),
    output: filePath({
      description: 'Write a tar archive on this machine; .gz adds compression',
      alias: 'o',
    }),
    force: flag({ description: 'With --output, overwrite the file' }),
    json,
    ...clusterOptions,
  },
  examples: [
    ['List the kept containers', 'rollcall files'],
    ['List what the previous container of a service has written', 'rollcall files web'],
    ['Download a directory of it', 'rollcall files web /app/tmp --output lost.tar.gz'],
  ],
  locks: false,
  async run(values, host) {
    const { output, paths = [] } = values;
    if (output !== undefined) {
      if (values.container === undefined)
        throw new CliError('USAGE', '--output needs the ID of a kept container, or the name of a service');
      requireNewFile(output, values.force, host);
    }
    const cluster = await (await openCluster(values, host)).read();
    const kept = await readKeptContainers(cluster);
    if (values.container === undefined) {
      if (values.json) host.printJson(kept.map(keptLine));
      else if (kept.length > 0) host.stdout.write(keptText(kept));
      else host.stderr.write(`no replaced container of ${cluster.name} has files outside its volumes\n`);
      return;
    }
    const container = findKeptContainer(kept, values.container);
    const found = await readKeptFiles(container, paths, cluster);
    const source = `${container.node} (${shortId(container.id)}, release ${container.release})`;
    const bytes = output === undefined ? undefined : await download(found, output, host);
    if (values.json) host.printJson({ ...keptLine(container), paths: found.paths });
    else if (bytes === undefined) {
      host.stderr.write(`${source} has written:\n`);
      host.stdout.write(found.paths.map((path) => `${printablePath(path)}\n`).join(''));
    } else
      host.stdout.write(
        `Wrote ${counted(found.paths.length, 'path')} of ${source} to ${output} (${sizeText(bytes)}).\n`,
      );
  },
});

/** @returns the size of the file */
async function download({ archive }: KeptFiles, path: string, host: CommandHost): Promise<number> {
  const { bytes } = await saveDownload(path, host, (write) =>
    pipeline(archive(), createGzip({ level: 1 }), async (chunks) => {
      for await (const chunk of chunks) await write(chunk as Buffer);
    }),
  );
  host.progress.end();
  return bytes;
}
