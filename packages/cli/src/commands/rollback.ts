import { locateCluster, rollbackRisks } from '@rollcall/app-file';
import {
  CliError,
  type Cluster,
  defaultRelease,
  History,
  msg,
  type Release,
  requireBalancer,
  requireCluster,
  rollbackTo,
  suggest,
} from '@rollcall/deploy';
import { warnIfUpgradeDue } from '@rollcall/drivers';
import { clusterOptions, dryRun, rolloutOptions, yes } from '../options/common-options.ts';
import { single } from '../options/options.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { guardAt } from './confirm.ts';
import { openClusterAt } from './open-cluster.ts';

export const rollback = defineCommand({
  usage: 'rollback [release]',
  summary: 'Roll back to an earlier release with zero downtime',
  details: [
    'The image, environment, secrets and settings of every service are restored together. Nothing is built, and ' +
      'before-deploy does not run. Data is not restored, and the number of nodes stays the same.',
    'The default is the release that the current one replaced. After an interrupted deploy, it is the release ' +
      'from before that deploy.',
  ],
  options: {
    release: single({
      description: 'Number of the release, as shown by `rollcall releases`',
      allowed: 'the number of a release',
      hint: () => msg`A rollback applies to all services. ${suggest('releases')} lists the numbers.`,
      read: (text) => (/^v?\d{1,9}$/i.test(text) ? Number(text.replace(/^v/i, '')) : undefined),
    }),
    'dry-run': dryRun,
    'ready-limit': rolloutOptions['ready-limit'],
    watch: rolloutOptions.watch,
    yes,
    ...clusterOptions,
  },
  examples: [
    ['Roll back to the previous release', 'rollcall rollback'],
    ['Roll back to release 12', 'rollcall rollback 12'],
  ],
  locks: true,
  async run(values, host) {
    const { stdout, progress } = host;
    const location = await locateCluster(values, host);
    const driver = await openClusterAt(location, host);
    const found = await requireCluster(await driver.read());
    requireBalancer(found);
    const history = await History.read(found);
    const release = await chooseRelease(values.release, history, found);
    const desired = await rollbackTo(release, { cluster: found, history });
    for (const note of desired.notes) progress.warn(note);
    const guard = guardAt(location, history, (plan) => rollbackRisks(plan, release.number, found));
    const source = `release ${release.number}`;
    if (!(await change({ driver, cluster: found, desired, source, ...guard }, values, host))) return;
    stdout.write(`${found.name} runs release ${release.number}\n`);
    await warnIfUpgradeDue(await driver.read(), host);
  },
});

/** @throws CliError `RELEASE_UNKNOWN` */
async function chooseRelease(
  wanted: number | undefined,
  history: History,
  cluster: Cluster,
): Promise<Release> {
  const { current, releases } = history;
  const release = history.find(wanted ?? (current && (await defaultRelease(current, cluster))));
  if (release) return release;
  const problem = wanted === undefined ? 'has no earlier release' : `has no release ${wanted}`;
  throw new CliError('RELEASE_UNKNOWN', `the cluster "${cluster.name}" ${problem}`, {
    advice:
      releases.length > 0
        ? msg`Releases: ${releases.map(({ number }) => number).join(', ')}. See ${suggest('releases')}.`
        : [],
  });
}
