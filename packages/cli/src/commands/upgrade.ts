import { requireCluster } from '../cluster/lookup.ts';
import { withUnmanagedNodes } from '../cluster/unmanaged.ts';
import { versionNotes } from '../cluster/versions.ts';
import { upgradedCluster } from '../deploy/desired/upgraded.ts';
import { plan } from '../deploy/reconcile/plan.ts';
import { createdBy, type Step } from '../deploy/reconcile/steps.ts';
import { stopSeconds } from '../engine/create-options.ts';
import { type FoundContainer, liveBalancers } from '../model/container.ts';
import { VERSION } from '../model/version.ts';
import { resultText } from '../output/result-text.ts';
import { asTyped, createPaint, list } from '../output/text.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, rolloutOptions } from './options/common-options.ts';
import { defineCommand } from './parser/command.ts';

/** The time from HAProxy's exit in the old container to its first response in the new one, on an idle host. */
const DOWNTIME_SECONDS = 5;

export const upgrade = defineCommand({
  usage: 'upgrade',
  summary: 'Upgrade a running cluster to this version of Rollcall',
  details: [
    'Balancers are replaced first, one at a time. With two or more balancers, clients that retry on another ' +
      'address lose no requests. The nodes of each service follow, as in `rollcall deploy`, and then the ' +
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
    const downtime = downtimeWarning(plan(found.containers, desired), liveBalancers(found.containers));
    if (downtime !== undefined) host.progress.warn(downtime);
    const isChanged = await orchestrator.apply(desired, found, values);

    const now = await orchestrator.read();
    const paint = createPaint(host.stdout);
    const headline = `${found.name} runs Rollcall ${VERSION}${isChanged ? '' : ' (no changes)'}`;
    host.stdout.write(
      resultText(headline, await orchestrator.status(), ['ps'], paint, { engineHost: now.engine.host }),
    );
    const notes = (await versionNotes(await withUnmanagedNodes(now), VERSION)).map(asTyped);
    if (notes.length > 0) host.stdout.write(`\n${list('Not upgraded', notes, paint)}`);
  },
});

/** Returns a warning if the steps leave the cluster without a balancer for a while. */
export function downtimeWarning(steps: readonly Step[], live: readonly FoundContainer[]): string | undefined {
  const replacedTogether = steps.map((step) => (step.do === 'replace in place' ? createdBy(step) : []));
  const [only] = live;
  const isDown = replacedTogether.some((some) =>
    live.every(({ node }) => some.some((each) => each.node === node)),
  );
  if (!only || !isDown) return undefined;
  const longest = stopSeconds(only.spec?.env ?? {});
  return (
    `${only.node} is the only balancer. Its ports will be unavailable for about ${DOWNTIME_SECONDS} s, plus up to ${longest} s ` +
    'while requests in flight complete. With a second balancer (`rollcall up --balancers 2`), clients that try both ' +
    'lose no requests.'
  );
}
