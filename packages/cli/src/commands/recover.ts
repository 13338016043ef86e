import { type App, backedUpServices, type ClusterSelection, Project } from '@rollcall/app-file';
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
import { isRecoveryUnfinished } from '@rollcall/deploy/internal';
import type { CommandHost } from './command.ts';
import { deployFile, type FileDeployOptions } from './deploy-file.ts';
import { appIfValid, rejectOtherRepository } from './restore-settings.ts';

type RecoverOptions = ClusterSelection &
  FileDeployOptions & {
    readonly services: readonly string[] | undefined;
    readonly partial: boolean;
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
    isRecoveryUnfinished({ cluster, history }) || (!history.current && runningBackups(cluster).length === 0);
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
  await deployFile(project, { ...values, recovery: { services, ids, isPartial: values.partial } }, host);
  return true;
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
