import { CliError, msg, requireCluster, withUnmanagedNodes } from '@rollcall/deploy';
import { notUpgraded, type OtherBuild, otherBuilds, otherBuildsText, VERSION } from '@rollcall/drivers';
import { upgradedCluster } from '../desired/upgraded.ts';
import { clusterOptions, dryRun, rolloutOptions, yes } from '../options/common-options.ts';
import { flag } from '../options/options.ts';
import { resultText } from '../output/result-text.ts';
import { createPaint, list } from '../output/text.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const upgrade = defineCommand({
  usage: 'upgrade',
  summary: 'Upgrade a running cluster to this version of Rollcall',
  details: [
    'Balancers are replaced first, one at a time, while the ports of the first balancer stay open. ' +
      'The nodes of each service follow, as in `rollcall deploy`, and then the ' +
      'sidecars. A step that fails is rolled back. After an interruption, run the command again to resume.',
    'If you built an image FROM a Rollcall image, rebuild it first. Otherwise its nodes keep their version, ' +
      'and the command lists them.',
  ],
  options: {
    ...rolloutOptions,
    'allow-downgrade': flag({ description: 'Also replace nodes that run a newer Rollcall' }),
    'dry-run': dryRun,
    yes,
    ...clusterOptions,
  },
  examples: [
    ['Upgrade the cluster', 'rollcall upgrade'],
    ['Upgrade three nodes at a time', 'rollcall upgrade --at-a-time 3'],
  ],
  locks: true,
  async run(values, host) {
    const { 'at-a-time': atATime, order } = values;
    const driver = await openCluster(values, host);
    const found = await requireCluster(await driver.read());
    if (!values['allow-downgrade']) rejectDowngrade(await otherBuilds(found, host));
    const desired = await upgradedCluster(found, { atATime, order }, host);
    const applied = await change({ driver, cluster: found, desired }, values, host);
    if (!applied) return;

    const now = await driver.read();
    const remaining = await notUpgraded(await otherBuilds(await withUnmanagedNodes(now), host), now.engine);
    const notes = remaining.map(({ text }) => text);
    const incomplete = `${found.name} is not fully upgraded to Rollcall ${VERSION}`;
    if (remaining.some(({ isFailure }) => isFailure))
      throw new CliError('IMAGE_UNFIT', incomplete, { advice: notes });
    const outcome = notes.length > 0 ? incomplete : `${found.name} runs Rollcall ${VERSION}`;
    const paint = createPaint(host.stdout);
    const headline = `${outcome}${applied.isChanged ? '' : ' (no changes)'}`;
    host.print(resultText(headline, await driver.status(), ['ps'], paint, { engineHost: now.engine.host }));
    if (notes.length > 0) host.print(msg`\n${list('Not upgraded', notes, paint)}`);
  },
});

/** @throws CliError `IMAGE_UNFIT` */
function rejectDowngrade(others: readonly OtherBuild[]): void {
  const newer = others.filter(({ isNewer }) => isNewer);
  if (newer.length === 0) return;
  throw new CliError('IMAGE_UNFIT', `this CLI (${VERSION}) is older than ${otherBuildsText(newer)}`, {
    advice: 'Install the newer Rollcall, or add --allow-downgrade. Nothing was changed.',
  });
}
