/** `rollcall backup --output`. */

import type { ClusterSelection } from '@rollcall/app-file';
import { CliError, chooseTargets, createContext, findTargets, requireCluster } from '@rollcall/deploy';
import { DATA_STORE, dataAccess, exportData, requireWorkload } from '@rollcall/deploy/internal';
import { sizeText } from '../output/snapshots-text.ts';
import type { CommandHost } from './command.ts';
import { requireNewFile, saveDownload } from './data-files.ts';
import { openCluster } from './open-cluster.ts';

const SQLITE_FILE = /\.(sqlite3?|db)(\.gz)?$/i;

interface DownloadOptions extends ClusterSelection {
  readonly services: readonly string[] | undefined;
  readonly snapshot: string | undefined;
  readonly force: boolean;
  readonly json: boolean;
}

export async function download(path: string, options: DownloadOptions, host: CommandHost): Promise<void> {
  const { services = [], snapshot: id } = options;
  const { progress } = host;
  const [service] = services;
  if (!service || services.length > 1) throw new CliError('USAGE', '--output needs the name of one service');
  requireNewFile(path, options.force, host);
  const driver = await openCluster(options, host);
  const context = createContext(driver, await requireCluster(await driver.read()), host);
  const workload = requireWorkload(findTargets(context, service)[0].service ?? service, context);
  const [saved] = id ? await chooseTargets({ services, ids: [id], isCheck: false }, context) : [];
  const access = saved
    ? { backup: saved.backup, secrets: new Map() }
    : await dataAccess(workload, 'sqlite', context);
  if (!saved && DATA_STORE.test(workload.spec.image) && !access.backup.spec.hasBackupTools)
    progress.warn(
      `the files of ${service} may be inconsistent while it runs. Give it a dump command under x-rollcall.backup.services.`,
    );
  const args = [saved?.snapshot.id ?? [], SQLITE_FILE.test(path) ? '--database' : []].flat();
  const { result, bytes } = await saveDownload(path, host, (write) =>
    exportData(access, args, write, context),
  );
  progress.end();
  for (const warning of result.warnings) progress.warn(`${service}: ${warning}`);
  if (options.json) host.printJson({ service, path, bytes });
  else host.stdout.write(`Wrote ${result.summary} of ${service} to ${path} (${sizeText(bytes)}).\n`);
}
