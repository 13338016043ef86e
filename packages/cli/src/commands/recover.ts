/** `rollcall restore` for data that no deployed service has: it deploys the app file, with that data. */

import { backedUpServices, type ClusterSelection, Project, placeMounts, readApp } from '@rollcall/app-file';
import {
  all,
  CliError,
  type Cluster,
  type Deployed,
  findPresence,
  History,
  runningBackups,
  runningWorkload,
} from '@rollcall/deploy';
import { deployFile, type FileDeployOptions } from './deploy-file.ts';
import type { CommandHost } from './parser/command.ts';

type RecoverOptions = ClusterSelection &
  FileDeployOptions & {
    readonly services: readonly string[] | undefined;
    readonly snapshot: readonly string[] | undefined;
    readonly 'skip-migrations': boolean;
  };

/** Call it under the cluster's lock. @returns false if this is a case for an ordinary restore */
export async function recoverIfLost(
  values: RecoverOptions,
  cluster: Cluster,
  host: CommandHost,
): Promise<boolean> {
  const { services = [], snapshot: ids = [] } = values;
  const project = values.preview === undefined ? await Project.find(values, host) : undefined;
  const history = await History.read(cluster);
  const isLost =
    !history.current && (history.app.recovering !== undefined || runningBackups(cluster).length === 0);
  if (!project || !(isLost || (await lacksData(project, values, { cluster, history })))) {
    if (values['start-empty'])
      throw new CliError('USAGE', '--start-empty only applies while the server lacks some data');
    return false;
  }
  if (values['skip-migrations'])
    throw new CliError(
      'USAGE',
      '--skip-migrations cannot be used, because this restore also deploys the app',
    );
  await deployFile(project, { ...values, recovery: { services, ids } }, host);
  return true;
}

/** Whether a selected service has lost its containers, or the file gives it other volumes. */
async function lacksData(
  project: Project,
  { services = [] }: RecoverOptions,
  { cluster, history }: Deployed,
): Promise<boolean> {
  const read = await readApp(project, cluster.name, { warn() {} }).catch((error: unknown) => {
    // An ordinary restore needs neither a valid file nor its secrets.
    if (!(error instanceof CliError)) throw error;
  });
  if (!read) return false;
  const { app } = await placeMounts(read.app, read.document, project, !cluster.engine.isLocal);
  const released = history.releases.flatMap((each) => each.services.map(({ service }) => service));
  const entries = backedUpServices(app).filter(
    ({ service }) => released.includes(service) && (services.length === 0 || services.includes(service)),
  );
  const data = await all(entries, (each) => findPresence(each, history.app.recovering ?? [], cluster));
  return data.some(
    ({ service, state, left }) => state === 'absent' || left.length > 0 || !runningWorkload(service, cluster),
  );
}
