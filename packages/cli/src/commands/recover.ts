/** `rollcall restore` for data that no deployed service has: it deploys the app file, with that data. */

import {
  type App,
  backedUpServices,
  type ClusterSelection,
  Project,
  placeMounts,
  readApp,
} from '@rollcall/app-file';
import { type BackupConfig, CONFIG_FILE } from '@rollcall/backup';
import {
  all,
  CliError,
  type Cluster,
  type Deployed,
  findPresence,
  History,
  msg,
  runningBackups,
  runningWorkload,
  suggest,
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
  const app = project && !isLost ? await appIfValid(project, cluster) : undefined;
  if (!project || !(isLost || (app && (await lacksData(app, values, { cluster, history }))))) {
    if (app && ids.length === 0) await rejectOtherRepository(app, cluster);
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

/** An ordinary restore needs neither a valid file nor its secrets. */
async function appIfValid(project: Project, cluster: Cluster): Promise<App | undefined> {
  const read = await readApp(project, cluster.name, { warn() {} }).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
  });
  return read
    ? (await placeMounts(read.app, read.document, project, !cluster.engine.isLocal)).app
    : undefined;
}

/** An ordinary restore reads the deployed repository. If that address was mistyped, it only has the empty app. */
async function rejectOtherRepository(app: App, { containers, engine }: Cluster): Promise<void> {
  const wanted = app.cluster.backup?.repository;
  const node = containers.find(({ spec }) => spec?.backup);
  const config = wanted && node && (await engine.readFile(node.id, CONFIG_FILE));
  if (!config) return;
  const { repository }: BackupConfig = JSON.parse(config);
  const withoutLogin = (location: string) => location.replace(/(?<=\/\/)[^/]*@|\/+$/g, '');
  if (withoutLogin(repository.location) === withoutLogin(wanted)) return;
  const services = backedUpServices(app).map(({ service }) => service);
  throw new CliError(
    'USAGE',
    `x-rollcall.backup.repository is not the repository with which ${app.name} was deployed`,
    {
      advice: [
        msg`Nothing was changed. To restore from the deployed one, choose from ${suggest('backups')}, and add --snapshot ID.`,
        msg`If the one in the file has your data, run ${suggest('down')}, which keeps the volumes, and then ${suggest(`restore ${services.join(' ')}`)}.`,
      ],
    },
  );
}

/** Whether a selected service has lost its containers, or the file gives it other volumes. */
async function lacksData(
  app: App,
  { services = [] }: RecoverOptions,
  { cluster, history }: Deployed,
): Promise<boolean> {
  const released = history.releases.flatMap((each) => each.services.map(({ service }) => service));
  const entries = backedUpServices(app).filter(
    ({ service }) => released.includes(service) && (services.length === 0 || services.includes(service)),
  );
  const data = await all(entries, (each) => findPresence(each, history.app.recovering ?? [], cluster));
  return data.some(
    ({ service, state, left }) => state === 'absent' || left.length > 0 || !runningWorkload(service, cluster),
  );
}
