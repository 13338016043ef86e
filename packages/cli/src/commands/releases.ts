import {
  History,
  KEPT_RELEASES,
  msg,
  requireCluster,
  runsRelease,
  serviceContainers,
  suggest,
} from '@rollcall/deploy';
import { clusterOptions, json } from '../options/common-options.ts';
import { releaseLine, releasesText } from '../output/releases-text.ts';
import { createPaint } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const releases = defineCommand({
  usage: 'releases',
  summary: 'List recent releases',
  details: [
    `Every deploy that changes a service creates a release. The engine keeps the last ${KEPT_RELEASES}, with their images. ` +
      'Each shows who deployed it, and from which files. A "+" after the commit means that there were uncommitted ' +
      'changes, or that a Compose file was not in Git.',
  ],
  options: { json, ...clusterOptions },
  examples: [['Show what was deployed, and when', 'rollcall releases']],
  locks: false,
  async run(values, host) {
    const { stdout, stderr, progress } = host;
    const found = await requireCluster(await (await openCluster(values, host)).read());
    const { releases: all, current } = await History.read(found);
    const lines = all.map((release) => releaseLine(release, current));
    if (values.json) host.printJson(lines);
    else if (lines.length > 0) stdout.write(releasesText(lines, createPaint(stdout)));
    else stderr.write(`${found.name} has no releases yet; the next deploy records one\n`);
    if (current && !runsRelease(serviceContainers(found), current, 'backend')) {
      progress.warn(
        msg`the nodes differ from release ${current.number}: a deploy is running or was interrupted, or a service was removed. ${suggest('rollback')} returns to that release.`,
      );
    }
  },
});
