import { engineHost, locateCluster } from '@rollcall/app-file';
import { readAppSummaries } from '@rollcall/deploy';
import { openDriver } from '@rollcall/drivers';
import * as v from 'valibot';
import { clusterOptions, json } from '../options/common-options.ts';
import { single } from '../options/options.ts';
import { appsText } from '../output/apps-text.ts';
import { createPaint } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { connectToCluster } from './open-cluster.ts';

export const apps = defineCommand({
  usage: 'apps',
  summary: "List a server's apps and previews",
  details: [
    'An app is "down" if it has no running balancer or node, and "degraded" if a node is out of rotation or ' +
      '`rollcall ps` reports a problem. MEMORY counts all of its containers on that server, as `docker stats` does.',
  ],
  options: {
    host: single({
      description: 'Server whose apps to list',
      placeholder: 'ADDRESS',
      defaultText: 'the host in compose.yaml, or the engine that `docker` uses',
      allowed: 'an address such as ssh://deploy@example.com',
      read: (text) => v.parse(v.fallback(engineHost, ''), text) || undefined,
    }),
    json,
    file: clusterOptions.file,
    'env-file': clusterOptions['env-file'],
  },
  examples: [
    ["List the apps on this app's server", 'rollcall apps'],
    ['List the apps on another server', 'rollcall apps --host deploy@example.com'],
  ],
  locks: false,
  async run(values, host) {
    const { stdout, stderr, progress } = host;
    const location = values.host ? values : await locateCluster({ ...values, cluster: undefined }, host);
    const engine = await connectToCluster(location, host);
    const open = async (name: string) => (await openDriver(engine, { name, isFromFile: false }, host)).driver;
    const found = await readAppSummaries(engine, open);
    if (values.json) host.printJson(found);
    else if (found.length > 0) stdout.write(appsText(found, new Date(), createPaint(stdout)));
    else stderr.write(`there are no apps at ${engine.host}\n`);
    for (const { app, error } of found) if (error) progress.warn(`${app} cannot be read: ${error}`);
  },
});
