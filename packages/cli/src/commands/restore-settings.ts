/** Compares the backup settings in the app file with the deployed ones, which an ordinary restore uses. */

import { isDeepStrictEqual } from 'node:util';
import {
  type App,
  backedUpServices,
  type ClusterSelection,
  Project,
  placeMounts,
  readApp,
  readRepository,
} from '@rollcall/app-file';
import { deployedRepository, hasOtherRepository } from '@rollcall/app-file/internal';
import type { RepositoryConfig } from '@rollcall/backup';
import { CliError, type Cluster, msg, suggest } from '@rollcall/deploy';
import type { CommandHost } from './command.ts';

/** The keys under `x-rollcall.backup`. */
const REPOSITORY_KEYS: Record<keyof RepositoryConfig, string> = {
  location: 'repository',
  password: 'password',
  environment: 'environment',
  sshKey: 'ssh-key',
  knownHosts: 'known-hosts',
  ca: 'ca',
};

/** A check uses the deployed settings, but a recovery has only the file's. Other ones may work, as a second key does. */
export async function warnOfUntestedSettings(
  selection: ClusterSelection,
  cluster: Cluster,
  host: CommandHost,
): Promise<void> {
  const deployed = await deployedRepository(cluster);
  const project = deployed && (await Project.find(selection, host));
  if (!deployed || !project) return;
  const app = await appIfValid(project, cluster);
  const wanted = app && (await readRepository(app.cluster.backup ?? {}, project).catch(ignoreCliError));
  const scope = "This check uses the deployed settings, but replacing a lost server needs the file's.";
  if (!wanted)
    return host.progress.warn(
      msg`the Compose file is invalid or lacks a variable; ${suggest('deploy --dry-run')} shows the cause. ${scope}`,
    );
  const changed = (Object.keys(REPOSITORY_KEYS) as (keyof RepositoryConfig)[])
    .filter((key) => !isDeepStrictEqual(wanted[key], deployed[key]))
    .map((key) => REPOSITORY_KEYS[key]);
  if (changed.length > 0)
    host.progress.warn(
      `x-rollcall.backup differs from what was deployed: ${changed.join(', ')}. ${scope} Correct the file or its variables, or deploy the change.`,
    );
}

function ignoreCliError(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
  return undefined;
}

/** An ordinary restore needs neither a valid file nor its secrets. */
export async function appIfValid(project: Project, cluster: Cluster): Promise<App | undefined> {
  const read = await readApp(project, cluster.name, { warn() {} }).catch(ignoreCliError);
  return read
    ? (await placeMounts(read.app, read.document, project, !cluster.engine.isLocal)).app
    : undefined;
}

/** An ordinary restore reads the deployed repository. If that address was mistyped, it only has the empty app. */
export async function rejectOtherRepository(app: App, cluster: Cluster): Promise<void> {
  if (!(await hasOtherRepository(app, cluster))) return;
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
