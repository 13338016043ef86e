import { deployer, desiredBalancers, locateCluster, withSettings } from '@rollcall/app-file';
import {
  asRelease,
  CliError,
  clientAddressWarnings,
  counted,
  DEFAULT_SERVICE,
  History,
  isDatabase,
  MAX_NODES,
  msg,
  nodeRisks,
  readStorage,
  rejectComposeCluster,
  serviceFlag,
  serviceNodes,
  suggest,
  type Workload,
} from '@rollcall/deploy';
import { nodeImage } from '@rollcall/drivers';
import { givenSecrets, givenVariables } from '../desired/env-file.ts';
import { requireFreeRoute } from '../desired/free-route.ts';
import { affectedServices, DEFAULT_NODES, desiredNodes } from '../desired/nodes.ts';
import { balancerOptions, portOptions } from '../options/balancer-options.ts';
import {
  clusterOptions,
  dryRun,
  env,
  envRemoval,
  image,
  renewAnonVolumes,
  rolloutOptions,
  routes,
  serviceName,
  settings,
  yes,
} from '../options/common-options.ts';
import { group, integer, single } from '../options/options.ts';
import { pickRunOptions, runOptions } from '../options/run-options.ts';
import { resultText } from '../output/result-text.ts';
import { createPaint } from '../output/text.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { guardAt } from './confirm.ts';
import { openClusterAt, requireSingleHost } from './open-cluster.ts';

export const up = defineCommand({
  usage: 'up',
  summary: 'Start a cluster, or change its configuration',
  details: [
    'The command is idempotent. Omitted options keep their current values, so the defaults below apply only ' +
      'to a new cluster or service. Run it once for each service, with --service and --route; other services ' +
      'are not affected.',
    'Changed nodes are replaced with zero downtime, as in `rollcall deploy`. Changing a port or a balancer ' +
      'option replaces the balancers, while the ports of the first balancer stay open.',
  ],
  options: {
    ...group('Service options', {
      service: serviceName({
        description: 'Service to create or change',
        defaultText: `${DEFAULT_SERVICE}, or all services if no service or container option is given`,
      }),
      image: image({ description: 'Image of the nodes', defaultText: DEFAULT_NODES.image }),
      nodes: integer({
        description: 'Number of nodes',
        defaultText: `${DEFAULT_NODES.count}, or 1 for a TCP service with a volume`,
        min: 0,
        max: MAX_NODES,
      }),
      route: routes,
      set: settings,
      prefix: single({
        description: 'Prefix of the node names, such as s for s1 and s2',
        placeholder: 'PREFIX',
        defaultText: 's for web, otherwise the service name',
        allowed: 'at most 20 letters and "-", starting and ending with a letter, and not "ha"',
        read: (text) =>
          /^[A-Za-z]([A-Za-z-]{0,18}[A-Za-z])?$/.test(text) && text !== 'ha' ? text : undefined,
      }),
    }),
    ...group('Port and HTTPS options', portOptions),
    ...group('Container options', { env, 'env-rm': envRemoval, ...runOptions }),
    ...group('Balancer options', balancerOptions),
    ...group('Rollout options', { ...rolloutOptions, 'renew-anon-volumes': renewAnonVolumes }),
    'dry-run': dryRun,
    yes,
    // --env-file is the nodes' here.
    cluster: clusterOptions.cluster,
    file: clusterOptions.file,
    profile: clusterOptions.profile,
  },
  examples: [
    ['Start two nodes of your app on http://127.0.0.1:8080', 'rollcall up --image my-app:1'],
    [
      'Set the port and the health check of your app',
      'rollcall up -e ROLLCALL_PORT=8000 -e ROLLCALL_CHECK=/health',
    ],
    [
      'Add a service for one host, with a setting',
      'rollcall up --service shop --image my-shop:1 --route shop.example.com --set max-body=10MB',
    ],
    [
      'Enable HTTPS; the host name must resolve to this machine',
      'rollcall up --https --route www.example.com',
    ],
    [
      'Add a queue worker with its own command',
      'rollcall up --service jobs --image my-app:1 -e ROLLCALL_PORT=none -- celery worker',
    ],
    ['Add a database with a volume', 'rollcall up --service db --image my-db:1 --route tcp:5432 -v db:/data'],
    [
      'Serve custom certificates',
      'rollcall up --https --balancer-volume ./certs:/etc/rollcall/certificates:ro',
    ],
    ['Start a second cluster', 'rollcall up --cluster blue --http 8090 --stats 1946'],
  ],
  locks: true,
  async run(values, host) {
    const location = await locateCluster(
      { cluster: values.cluster, file: values.file, profile: values.profile },
      host,
    );
    const driver = await openClusterAt(location, host);
    requireSingleHost(driver, 'up');
    const found = await driver.read();
    if (location.isFromFile && values.cluster === undefined && found.containers.length === 0) {
      throw new CliError('USAGE', `a Compose file describes the cluster "${found.name}"`, {
        advice: msg`Start it with ${suggest('deploy')}. To start another cluster, name it with --cluster.`,
      });
    }
    await rejectComposeCluster(found);
    const { name, engine, containers } = found;
    const { nodes: count, image: imageName, 'env-rm': unset, route: routed, prefix } = values;
    const secrets = values.secret && (await givenSecrets(values.secret, containers, engine));
    const options = {
      nodes: count,
      image: imageName,
      env: await givenVariables(values, (warning) => host.progress.warn(warning)),
      unset,
      routes: routed,
      prefix,
      run: pickRunOptions(values),
      settings: values.set,
      secrets: secrets?.versions,
    };
    const services = await Promise.all(
      affectedServices(values.service, options, containers).map(async (service): Promise<Workload> => {
        const desired = desiredNodes(service, options, containers);
        const { image } = desired.spec;
        const imageId = await nodeImage(engine, desired.spec, host);
        const env = values.set
          ? withSettings(desired.spec, values.set, await engine.imageVariables(image))
          : desired.spec.env;
        const storage = await readStorage(engine, desired.spec, imageId);
        const isNew = serviceNodes(containers, service).length === 0;
        return {
          ...desired,
          count: count === undefined && isNew && isDatabase(storage) ? 1 : desired.count,
          spec: { ...desired.spec, env },
          imageId,
          role: 'backend',
          dependsOn: [],
          strategy: { order: values.order, atATime: values['at-a-time'] },
        };
      }),
    );
    await requireFreeRoute(services, found);
    const balancers = await desiredBalancers(values, routed ?? [], found, host);
    const state = { cluster: found, history: await History.read(found) };
    const app = { balancers, workloads: services, secrets: secrets?.texts, awaitsAll: true };
    const desired = await asRelease(app, state, { author: deployer() }, host.progress);
    const guard = guardAt(location, state.history, () => nodeRisks(services, found, values));
    const outcome = await change({ driver, cluster: found, desired, ...guard }, values, host);
    if (!outcome) return;

    const overview = await driver.status();
    const counts = [
      counted(balancers.length, 'balancer'),
      ...services.map((each) => counted(each.count, `${each.service} node`)),
    ];
    const [first] = services;
    const next = first ? ['ps', `scale ${first.count + 2}${serviceFlag(first.service)}`] : ['ps'];
    const headline = `${name} is up: ${counts.join(', ')}${outcome.isChanged ? '' : ' (no changes)'}`;
    host.print(resultText(headline, overview, next, createPaint(host.stdout), { engineHost: engine.host }));
    for (const warning of await clientAddressWarnings(await driver.read())) host.progress.warn(warning);
  },
});
