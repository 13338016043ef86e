import {
  appSidecars,
  CliError,
  type Cluster,
  clusterContainers,
  clusterNames,
  DEFAULT_SERVICE,
  type DesiredContainer,
  differences,
  type FoundContainer,
  isLive,
  notReady,
  readBalancers,
  readStatuses,
  requireBalancer,
  requireCluster,
  withEqualImage,
} from '@rollcall/deploy';
import { requireNodeImage } from '@rollcall/drivers';
import { findApp, nodeNameOf, requireOwnNetwork } from '../desired/app.ts';
import { sidecarSpec } from '../desired/sidecar.ts';
import {
  clusterOptions,
  dryRun,
  env,
  envRemoval,
  image,
  node,
  port,
  readyTimeout,
  routes,
  serviceName,
} from '../options/common-options.ts';
import { group, required, single } from '../options/options.ts';
import { resultText } from '../output/result-text.ts';
import { createPaint } from '../output/text.ts';
import { change } from './change.ts';
import { defineCommand } from './command.ts';
import { openCluster, requireSingleHost } from './open-cluster.ts';

const SIDECAR_IMAGE = 'rollcall/sidecar';

/** A preview runs only what its file describes. */
const { preview, ...appOptions } = clusterOptions;

export const add = defineCommand({
  usage: 'add <container>',
  summary: 'Add a running container to the cluster',
  details: [
    "A sidecar joins the container's network namespace, checks its port and announces it to the balancers. " +
      "The container is connected to the cluster's network and is otherwise unchanged.",
    'Run the command again after you recreate the container, or to change an option; omitted options keep ' +
      'their current values. To add another port, use another --name. To stop the container without losing ' +
      'requests, run `rollcall remove` first.',
  ],
  options: {
    container: required(
      single({
        description: 'Name or ID of the container',
        allowed: 'a container name or ID',
        read: (text) => (/^[A-Za-z0-9][\w.-]*$/.test(text) ? text : undefined),
      }),
    ),
    ...group('Service options', {
      port: port({ description: 'Port that the app listens on in its container; required the first time' }),
      check: single({
        description: 'Health check: a path that responds with 2xx or 3xx, or tcp',
        placeholder: 'PATH',
        defaultText: 'tcp',
        allowed: 'a path that starts with /, or tcp',
        read: (text) => (text.startsWith('/') ? text : /^tcp$/i.test(text) ? 'tcp' : undefined),
        hint: (text) => (/^[\w-][\w./-]*$/.test(text) ? `Did you mean /${text}?` : undefined),
      }),
      service: serviceName({
        description: 'Service that the container belongs to',
        defaultText: DEFAULT_SERVICE,
      }),
      route: routes,
    }),
    ...group('Sidecar options', {
      name: { ...node, description: 'Name of the node', defaultText: 'the container name' },
      env,
      'env-rm': envRemoval,
      image: image({ description: 'Image of the sidecar', defaultText: SIDECAR_IMAGE }),
    }),
    'ready-limit': readyTimeout,
    'dry-run': dryRun,
    ...appOptions,
  },
  examples: [
    ['Send requests to port 8080 of the container shop', 'rollcall add shop --port 8080 --check /health'],
    ['Add it as a separate service', 'rollcall add shop --port 8080 --service shop --route shop.example.com'],
    [
      'Add another port of the same container',
      'rollcall add shop --port 9090 --name shop-admin --service admin --route /admin',
    ],
    ['Add it again after it was recreated', 'rollcall add shop'],
  ],
  locks: true,
  async run(values, host) {
    const driver = await openCluster(values, host);
    requireSingleHost(driver, 'add');
    const found = await requireCluster(await driver.read());
    requireBalancer(found);
    const { engine, all, containers, name } = found;
    const app = findApp(values.container, all);
    requireOwnNetwork(app, await engine.networkMode(app.id));
    const node = nodeNameOf(app, values.name);
    const old = existingSidecar(node, app.name, found);
    const imageName = values.image ?? old?.spec?.image ?? SIDECAR_IMAGE;
    const isConnected = app.networks.includes(name);
    const connected =
      !isConnected || appSidecars(app.name, containers).some(({ spec }) => spec?.app?.connected);
    const everywhere = clusterNames(all).flatMap((each) =>
      appSidecars(app.name, clusterContainers(each, all)),
    );
    const spec = sidecarSpec(
      node,
      imageName,
      { name: app.name, connected },
      { ...values, unset: values['env-rm'], routes: values.route },
      old?.spec,
      everywhere.filter(({ id }) => id !== old?.id),
    );
    const desired: DesiredContainer = {
      node,
      role: 'backend',
      spec,
      imageId: await requireNodeImage(engine, imageName, host),
    };
    const isUnchanged = old !== undefined && isConnected && (await isUpToDate(old, desired, found));
    const traffic = isUnchanged ? {} : { added: { app, isConnected, sidecar: desired, old } };
    if (!(await change({ driver, cluster: found, desired: { traffic } }, values, host))) return;
    const overview = await driver.status();
    const result = isUnchanged ? ' (no changes)' : '';
    const headline = `${node} is in rotation: port ${spec.env['ROLLCALL_PORT']} of ${app.name}${result}`;
    const next = ['ps', `remove ${node}`];
    host.print(
      resultText(headline, overview, next, createPaint(host.stdout), {
        service: spec.service,
        engineHost: engine.host,
      }),
    );
  },
});

/** Finds the app's sidecar with this name. @throws CliError `NAME_TAKEN` when something else has the name */
function existingSidecar(
  node: string,
  app: string,
  { containers, name }: Cluster,
): FoundContainer | undefined {
  const old = containers.find((each) => each.node === node);
  if (!old || old.spec?.app?.name === app) return old;
  const what = old.spec?.app ? `the sidecar of the container ${old.spec.app.name}` : `a ${old.role}`;
  throw new CliError('NAME_TAKEN', `the cluster "${name}" already has a node "${node}": ${what}`, {
    advice: 'Choose another name with --name.',
  });
}

/** A sidecar that is not ready may still be in the network namespace that its app had before a restart. */
async function isUpToDate(
  old: FoundContainer,
  desired: DesiredContainer,
  { engine, containers }: Cluster,
): Promise<boolean> {
  if (!isLive(old)) return false;
  if (differences(await withEqualImage(old, desired.imageId, engine), desired).length > 0) return false;
  const own = await readStatuses(engine, [old]);
  return notReady([old], await readBalancers(engine, containers), own).length === 0;
}
