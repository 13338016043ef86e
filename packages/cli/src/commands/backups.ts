import { type ClusterSelection, Project, readApp, repositoryAccess } from '@rollcall/app-file';
import {
  BackupFailure,
  backupsOff,
  createContext,
  listSnapshots,
  requireBackedUp,
  runningBackups,
} from '@rollcall/deploy';
import { readRestoreTests } from '@rollcall/deploy/internal';
import { clusterOptions, json, target } from '../options/common-options.ts';
import { list } from '../options/options.ts';
import { restoreTestsText, snapshotLine, snapshotsText } from '../output/snapshots-text.ts';
import { type CommandHost, defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const backups = defineCommand({
  usage: 'backups [services..]',
  summary: 'List the snapshots in the backup repository',
  details: [
    "Lists the app's snapshots, newest first, including those of removed services. The size is that of the data " +
      'before compression and deduplication. A second table shows when a restore last worked.',
    'The server reads the repository with the settings that were last deployed. If it has none, as a new server ' +
      'does, it uses those in the Compose file.',
  ],
  options: {
    services: list(target({ description: 'Services to list; omit them for all' })),
    json,
    ...clusterOptions,
  },
  examples: [
    ['List all snapshots', 'rollcall backups'],
    ["List the database's, for a script", 'rollcall backups db --json'],
  ],
  locks: false,
  async run(values, host) {
    const { services = [] } = values;
    const driver = await openCluster(values, host);
    const found = await driver.read();
    const deployed = runningBackups(found);
    const access = deployed[0]
      ? { spec: deployed[0].spec, secrets: new Map() }
      : await accessFromFile(values, host);
    if (!access) throw backupsOff(found.name);
    host.progress.waiting('the backup repository');
    const context = { ...createContext(driver, found, host), secrets: access.secrets };
    const { exists, snapshots } = await listSnapshots(access.spec, context);
    host.progress.end();
    if (!exists) throw new BackupFailure('list', undefined, 'NO_REPOSITORY', '');
    const known = [...deployed.map(({ spec }) => spec.backup), ...snapshots].map(({ service }) => service);
    if (known.length > 0) requireBackedUp(services, known);
    const isSelected = ({ service }: { service: string }) =>
      services.length === 0 || services.includes(service);
    const selected = snapshots.filter(isSelected);
    if (values.json) host.printJson(selected.map(snapshotLine));
    else if (selected.length > 0) host.print(snapshotsText(selected, Date.now()));
    else host.stderr.write(`the repository has no snapshots of ${services.join(', ') || found.name}\n`);
    if (!values.json)
      host.print(restoreTestsText((await readRestoreTests(found)).filter(isSelected), Date.now()));
  },
});

async function accessFromFile(selection: ClusterSelection, host: CommandHost) {
  const project = selection.preview === undefined ? await Project.find(selection, host) : undefined;
  if (!project) return undefined;
  const { app } = await readApp(project, selection.cluster, host.progress);
  return await repositoryAccess(app, project);
}
