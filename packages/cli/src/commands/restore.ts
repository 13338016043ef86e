import { locateCluster } from '@rollcall/app-file';
import {
  CliError,
  chooseKept,
  chooseTargets,
  createContext,
  desiredRestore,
  History,
  msg,
  requireCluster,
  restoreRisks,
  restoringApp,
  suggest,
} from '@rollcall/deploy';
import { fileTarget, recordRestores } from '@rollcall/deploy/internal';
import {
  clusterOptions,
  dryRun,
  filePath,
  installDocker,
  rolloutOptions,
  serviceName,
  snapshotId,
  startEmpty,
  yes,
} from '../options/common-options.ts';
import { flag, list, single } from '../options/options.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { guardAt } from './confirm.ts';
import { openUpload } from './data-files.ts';
import { openClusterAt, resumeRestore } from './open-cluster.ts';
import { recoverIfLost } from './recover.ts';
import { warnOfUntestedSettings } from './restore-settings.ts';

const CONFLICTS = [
  ['undo', 'check'],
  ['undo', 'snapshot'],
  ['undo', 'partial'],
  ['resume', 'partial'],
  ['resume', 'check'],
  ['resume', 'snapshot'],
  ['resume', 'undo'],
  ['from-file', 'undo'],
  ['from-file', 'resume'],
  ['from-file', 'snapshot'],
] as const;

export const restore = defineCommand({
  usage: 'restore [services..]',
  summary: 'Restore data from a backup or a file',
  details: [
    'The snapshots are first restored into scratch volumes, while the app keeps running. The services that use the ' +
      'data then stop until it is replaced, and their migrations run again.',
    'The replaced data is kept in a volume. If anything fails, all services keep their old data.',
    'If the server lacks the app, or the file gives a service a new volume, the command deploys the Compose file, and ' +
      'restores the missing data and certificates before anything starts.',
  ],
  options: {
    services: list(
      serviceName({ description: 'Names of the services; omit them to restore all that are backed up' }),
    ),
    snapshot: list(
      snapshotId({
        description: 'Snapshot to restore, as shown by `rollcall backups`; one for each service',
        defaultText: 'the newest snapshot',
      }),
    ),
    'from-file': filePath({
      description: 'Restore one service from a dump, an SQLite database or a tar archive on this machine',
    }),
    into: single({
      description: 'With --from-file, the database or the path in the container to replace',
      placeholder: 'TARGET',
      defaultText: "the app's database, or the only volume",
      allowed: 'the name of a database, or a path',
      read: (text) => text || undefined,
    }),
    check: flag({ description: 'Restore into scratch containers, report the result, and change nothing' }),
    partial: flag({
      description: 'Load what can be loaded of a dump, accept the result, and list what is missing',
    }),
    undo: flag({ description: 'Return to the data that the last restore replaced' }),
    from: single({
      description: 'With --undo, the volume that an earlier restore has kept',
      placeholder: 'VOLUME',
      allowed: 'the name of a volume',
      read: (text) => text || undefined,
    }),
    resume: flag({ description: 'Only complete or cancel an interrupted restore' }),
    'skip-migrations': flag({ description: 'Do not run before-deploy and jobs on the restored data' }),
    'start-empty': startEmpty,
    'install-docker': installDocker,
    'dry-run': dryRun,
    'ready-limit': rolloutOptions['ready-limit'],
    yes,
    ...clusterOptions,
  },
  examples: [
    ['Replace a lost server, after setting `host` to the new one', 'rollcall restore'],
    ['Test that the newest backups can be restored', 'rollcall restore --check'],
    ['Restore db from one snapshot', 'rollcall restore db --snapshot 4f2a9c1e'],
    ['Load a dump from another provider', 'rollcall restore db --from-file latest.dump'],
    ['Return to the data from before that', 'rollcall restore --undo'],
  ],
  locks: true,
  revertsOnInterrupt: true,
  async run(values, host) {
    const { services = [], snapshot: ids = [], check, undo, 'from-file': path, into } = values;
    const conflict = CONFLICTS.find((names) => names.every((name) => values[name]));
    if (conflict) throw new CliError('USAGE', `--${conflict[0]} cannot be combined with --${conflict[1]}`);
    if (values.from && !undo)
      throw new CliError('USAGE', '--from needs --undo', { advice: 'For a file, use --from-file.' });
    if (into && !path) throw new CliError('USAGE', '--into needs --from-file');
    if (path && services.length !== 1)
      throw new CliError('USAGE', '--from-file needs the name of one service');
    const file = path === undefined ? undefined : { path, into, read: await openUpload(path, host) };
    const location = await locateCluster(values, host);
    const driver = await openClusterAt(location, host, values);
    const cluster = await driver.read();
    if (values.resume) {
      // Taking the lock has already resumed it, unless this is a dry run.
      if (!(await resumeRestore(driver, cluster, values, host)))
        host.stdout.write(`${cluster.name} has no unfinished restore\n`);
      return;
    }
    if (!check && !undo && !file && (await recoverIfLost(values, cluster, host))) return;
    if (check && !file && cluster.hasAppFile && cluster.containers.length === 0) {
      throw new CliError(
        'CLUSTER_ABSENT',
        `--check needs a deployed app, but ${cluster.name} is not at ${cluster.engine.host}`,
        {
          advice: msg`${suggest('backups')} lists its snapshots, and ${suggest('restore')} deploys it with their data.`,
        },
      );
    }
    await requireCluster(cluster);
    if (check && !file) await warnOfUntestedSettings(values, cluster, host);
    const context = createContext(driver, cluster, host);
    const history = await History.read(cluster);
    const upload = file && (await fileTarget(services.join(), file, cluster));
    const targets = upload
      ? [upload.target]
      : undo
        ? []
        : await chooseTargets({ services, ids, isCheck: check }, context);
    const request = {
      mode: check ? 'check' : 'restore',
      targets: targets.map((each) => ({ ...each, isPartial: values.partial })),
      undoes: undo ? await chooseKept(services, values.from, context) : undefined,
      migrates: !values['skip-migrations'],
    } as const;
    const summaries = new Map<string, string>();
    const restoring = await desiredRestore(request, history, context);
    const desired = { ...restoringApp({ ...restoring, summaries }), secrets: upload?.secrets };
    const guard = check ? {} : guardAt(location, history, async () => restoreRisks(restoring));
    const source = request.undoes?.kept ?? path ?? 'its backups';
    const action = `${undo ? 'reversal of the ' : ''}restore of ${restoring.record.services.join(', ')}`;
    const announcement = check ? 'none' : ({ kind: 'restore', action } as const);
    if (!(await change({ driver, cluster, desired, source, announcement, ...guard }, values, host))) return;
    if (!values.partial && !file) await recordRestores(summaries, cluster);
    for (const service of restoring.record.services) {
      const summary = summaries.get(service)?.replace(/\p{Cc}/gu, ' ') ?? `the data of ${source}`;
      host.stdout.write(`${service} ${check ? 'can be' : 'was'} restored: ${summary}\n`);
    }
    if (!check && (await cluster.engine.volumes.exists(restoring.record.kept)))
      host.print(msg`To return to the replaced data, run ${suggest('restore --undo')}.\n`);
  },
});
