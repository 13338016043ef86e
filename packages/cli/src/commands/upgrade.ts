import { requireCluster } from '../cluster/lookup.ts';
import { withUnmanagedNodes } from '../cluster/unmanaged.ts';
import { versionNotes } from '../cluster/versions.ts';
import { upgradedCluster } from '../deploy/desired/upgraded.ts';
import { VERSION } from '../model/version.ts';
import { resultText } from '../output/result-text.ts';
import { createPaint, list } from '../output/text.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, rolloutOptions } from './options/common-options.ts';
import { defineCommand } from './parser/command.ts';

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
  options: { ...rolloutOptions, ...clusterOptions },
  examples: [
    ['Upgrade the cluster', 'rollcall upgrade'],
    ['Upgrade three nodes at a time', 'rollcall upgrade --at-a-time 3'],
  ],
  locks: true,
  async run(values, host) {
    const { 'at-a-time': atATime, order } = values;
    const orchestrator = await openCluster(values, host);
    const found = await requireCluster(await orchestrator.read());
    const desired = await upgradedCluster(found, { atATime, order }, host);
    const isChanged = await orchestrator.apply(desired, found, values);

    const now = await orchestrator.read();
    const paint = createPaint(host.stdout);
    const headline = `${found.name} runs Rollcall ${VERSION}${isChanged ? '' : ' (no changes)'}`;
    host.stdout.write(
      resultText(headline, await orchestrator.status(), ['ps'], paint, { engineHost: now.engine.host }),
    );
    const notes = await versionNotes(await withUnmanagedNodes(now), VERSION);
    if (notes.length > 0) host.stdout.write(`\n${list('Not upgraded', notes, paint)}`);
  },
});
