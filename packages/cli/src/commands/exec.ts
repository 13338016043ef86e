import { findRunningTarget, requireAnyNodes } from '@rollcall/deploy';
import { rejectMissingService } from '@rollcall/deploy/internal';
import { clusterOptions, target } from '../options/common-options.ts';
import { required } from '../options/options.ts';
import { attachOptions, printPlace, runAttached } from './attach.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const exec = defineCommand({
  usage: 'exec <target>',
  summary: 'Run a command in a running container',
  details: [
    "The command runs with the app's user, environment and working directory, and its exit code becomes that " +
      "of `rollcall`. For a service, it runs in the first running node. The image's ENTRYPOINT is not used.",
  ],
  options: {
    target: required(target({ description: 'Name of a service or a node' })),
    ...attachOptions,
    ...clusterOptions,
  },
  examples: [
    ['Open a shell in the node s2', 'rollcall exec s2 -- sh'],
    ['Back up a database', 'rollcall exec db -- pg_dump -U postgres > backup.sql'],
  ],
  locks: false,
  async run(values, host) {
    const orchestrator = await openCluster(values, host);
    const found = await requireAnyNodes(await orchestrator.read());
    await rejectMissingService(found, values.target);
    const container = findRunningTarget(found, values.target, await orchestrator.hosts?.primary());
    printPlace(container.node, found, host);
    await runAttached(values, host, (options) => orchestrator.exec(container, options));
  },
});
