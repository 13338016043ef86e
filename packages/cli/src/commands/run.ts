import { findRunTemplate, requireCluster } from '@rollcall/deploy';
import { rejectMissingService } from '@rollcall/deploy/internal';
import { clusterOptions, target } from '../options/common-options.ts';
import { required } from '../options/options.ts';
import { attachOptions, printPlace, runAttached } from './attach.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const run = defineCommand({
  usage: 'run <service>',
  summary: 'Run a command in a one-off container of a service',
  details: [
    "The container has the service's image, environment, secrets, volumes and networks. It receives no traffic, " +
      "and is removed when the command exits. The command is passed to the image's ENTRYPOINT, as with " +
      '`docker compose run`, and its exit code becomes that of `rollcall`.',
  ],
  options: {
    service: required(target({ description: 'Name of a service' })),
    ...attachOptions,
    ...clusterOptions,
  },
  examples: [
    ['Open a console', 'rollcall run web -- python manage.py shell'],
    ['Run a task with an extra variable', 'rollcall run web -e DRY_RUN=1 -- bin/cleanup'],
  ],
  locks: false,
  async run(values, host) {
    const orchestrator = await openCluster(values, host);
    const found = await requireCluster(await orchestrator.read());
    await rejectMissingService(found, values.service);
    const template = findRunTemplate(found, values.service);
    printPlace(`a new ${values.service} container`, found, host);
    await runAttached(values, host, (options) => orchestrator.run(template, options, found));
  },
});
