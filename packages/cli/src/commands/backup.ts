import type { Snapshot } from '@rollcall/backup';
import {
  BackupFailure,
  CliError,
  createContext,
  deployedBackups,
  openRepository,
  requireCluster,
  takeBackup,
} from '@rollcall/deploy';
import { clusterOptions, filePath, json, snapshotId, target } from '../options/common-options.ts';
import { flag, list } from '../options/options.ts';
import { snapshotLine, snapshotsText } from '../output/snapshots-text.ts';
import { defineCommand } from './command.ts';
import { download } from './download.ts';
import { openCluster } from './open-cluster.ts';

export const backup = defineCommand({
  usage: 'backup [services..]',
  summary: 'Back up now, or download a dump',
  details: [
    'Saves a snapshot of each service under x-rollcall.backup, with the settings that were last deployed. If one ' +
      'fails, the others are still saved, and the command fails.',
    'A deploy or a restore waits for this command. Ctrl-C stops it without leaving a partial snapshot.',
    'With --output, it writes the data of one service to this machine instead, and needs no repository: an SQL script for a ' +
      'database server, and otherwise a tar archive. A name with .sqlite, .sqlite3 or .db selects the SQLite database, and .gz adds compression.',
  ],
  options: {
    services: list(target({ description: 'Services to back up; omit them for all' })),
    force: flag({
      description:
        'Back up even if the data has become empty, the latest snapshot is from another server, or the repository is gone; with --output, overwrite the file',
    }),
    output: filePath({ description: 'Write the data to a file on this machine', alias: 'o' }),
    snapshot: snapshotId({
      description: 'With --output, the snapshot to download',
      defaultText: 'the current data',
    }),
    json,
    ...clusterOptions,
  },
  examples: [
    ['Back up everything', 'rollcall backup'],
    ['Back up the database before a risky migration', 'rollcall backup db'],
    ['Download a dump', 'rollcall backup db --output shop.sql.gz'],
  ],
  locks: true,
  async run(values, host) {
    if (values.output !== undefined) return await download(values.output, values, host);
    if (values.snapshot) throw new CliError('USAGE', '--snapshot needs --output');
    const driver = await openCluster(values, host);
    const found = await requireCluster(await driver.read());
    const context = createContext(driver, found, host);
    const selected = deployedBackups(found, values.services);
    if (values.force && selected[0]) await openRepository('verify', selected[0].spec, context);
    const options = ['--reason', 'manual', ...(values.force ? ['--force'] : [])];
    const saved: Snapshot[] = [];
    const failures: BackupFailure[] = [];
    for (const each of selected) {
      try {
        saved.push(await takeBackup(each, options, context));
      } catch (error) {
        if (!(error instanceof BackupFailure)) throw error;
        failures.push(error);
      }
    }
    host.progress.end();
    if (values.json) host.printJson(saved.map(snapshotLine));
    else if (saved.length > 0) host.print(snapshotsText(saved, Date.now()));
    const [first, ...others] = failures;
    if (first)
      throw first.withAdvice(
        ...others.flatMap(({ message, adviceText }) => [`Also, ${message}.`, ...adviceText]),
      );
  },
});
