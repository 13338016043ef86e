/** The balancers of an app. Unlike an omitted option of `rollcall up`, an omitted key means its default. */

import { homedir } from 'node:os';
import { resolve } from 'node:path';
import {
  balancerName,
  CliError,
  type Cluster,
  type DesiredContainer,
  DUAL_STACK,
  type Engine,
  type FoundContainer,
  type Published,
  regularBalancers,
  SERVICE_NAMES_LABEL,
  type Spec,
  serverName,
  servesNames,
  specInLabels,
  statsAddress,
  tcpPortsOf,
  UNRESOLVED,
  volumeSource,
} from '@rollcall/deploy';
import {
  balancerPortUser,
  choosePorts,
  dashboardPort,
  firstBalancerPorts,
  type ImageHost,
  multiHostRules,
  obtainImage,
  requireAddresses,
  requireDnsPort,
  requireNodeImage,
  servesDns,
  usableBind,
} from '@rollcall/drivers';
import type { App } from '../file/app.ts';
import { EXTENSION } from '../file/extension.ts';
import type { Problem } from '../file/problems.ts';
import type { Project } from '../file/project.ts';
import { balancerVolumes, DEFAULT_BALANCER_IMAGE, withConnectivity } from '../settings/balancers.ts';

export const PORT_ADVICE = `Free the port, or set another one under ${EXTENSION}: http, https-port, stats or route.`;
/** A server's loopback address would be of no use to anyone. */
const SERVER_DEFAULTS = { bind: '0.0.0.0', http: 80 };

/**
 * Returns the app with the `bind` that its host supports. Finding that out takes a balancer's image, which a dry run
 * only has if the server already runs a balancer.
 *
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`
 */
export async function withUsableBind(
  app: App,
  cluster: Cluster,
  isDryRun: boolean,
  host: ImageHost,
): Promise<App> {
  const { bind, 'balancer-image': image = DEFAULT_BALANCER_IMAGE } = app.cluster;
  if (bind !== DUAL_STACK || multiHostRules(app.cluster)) return app;
  const running = regularBalancers(cluster.containers).find(({ spec }) => spec && servesNames(spec.env));
  const neighbor = cluster.all.find(({ labels }) => {
    const spec = specInLabels(labels);
    return spec?.published && servesNames(spec.env);
  });
  const imageId =
    running?.imageId ?? (isDryRun ? neighbor?.imageId : await currentImage(image, cluster.engine, host));
  if (imageId === undefined) return app;
  return {
    ...app,
    cluster: { ...app.cluster, bind: await usableBind(bind, imageId, cluster, host.progress) },
  };
}

/** @throws CliError `APP_FILE_INVALID`, `PORT_TAKEN`, `USAGE` */
export async function balancerSpecs(
  app: App,
  project: Project,
  { name, engine, containers, all }: Cluster,
): Promise<Spec[]> {
  const keys = app.cluster;
  const { 'balancer-image': image = DEFAULT_BALANCER_IMAGE, 'balancer-env': env = {} } = keys;
  // Services that were added with `rollcall up` keep their published ports.
  const others = containers.flatMap(({ spec }) => (spec?.isFromFile ? [] : (spec?.routes ?? [])));
  const published = containers.flatMap(({ spec }) => Object.keys(spec?.published?.tcp ?? {}).map(Number));
  const first = firstPorts(
    app,
    tcpPortsOf(others).filter((port) => published.includes(port)),
  );
  const userOf = balancerPortUser(first, { name, engine, all });
  const volumes = mountedVolumes(keys['balancer-volume'] ?? [], project);
  const found = regularBalancers(containers);
  try {
    if (servesDns(env)) await requireDnsPort(first.bind, userOf);
    const stats = keys.stats ?? (await dashboardPort({ name, all }, statsAddress(first), userOf));
    const ports = await choosePorts(keys.balancers ?? 1, { ...first, stats }, found, userOf);
    return withConnectivity(
      ports.map((each) => ({ image, env, published: each, ...volumes })),
      name,
    );
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(error.code, error.message.replaceAll('--', ''), { advice: PORT_ADVICE, cause: error });
  }
}

/** @param kept TCP ports to publish besides those of the app's routes */
export function firstPorts(app: App, kept: readonly number[]): Published {
  const keys = app.cluster;
  const isSingleHost = !multiHostRules(keys);
  const defaults = serverName(keys.host) === undefined && isSingleHost ? undefined : SERVER_DEFAULTS;
  const routes = app.services.flatMap(({ spec }) => spec.routes ?? []);
  const httpsPort = keys.https ? 443 : undefined;
  const options = {
    bind: (isSingleHost && keys.bind) || defaults?.bind,
    'stats-bind': keys['stats-bind'],
    http: keys.http ?? defaults?.http,
    https: keys.https,
    'https-port': keys['https-port'],
    stats: keys.stats,
    // An sni: route may share the port of HTTPS, which is published anyway.
    publish: [...tcpPortsOf(routes), ...kept].filter((port) => port !== httpsPort),
  };
  return firstBalancerPorts(options, routes, []);
}

/** Finds the ports that both a plain container and the balancer publish. The engine would report them mid-deploy. */
export function portConflicts(app: App): Problem[] {
  const first = firstPorts(app, []);
  const { bind, http, https, stats, tcp = {} } = first;
  const wanted = [
    { key: 'http', port: http, on: bind },
    { key: 'https-port', port: https, on: bind },
    { key: 'stats', port: stats, on: statsAddress(first) },
    ...Object.values(tcp).map((port) => ({ key: 'route', port, on: bind })),
  ];
  const covers = (one: string, other: string) =>
    ['', DUAL_STACK, other, other.includes(':') ? '::' : '0.0.0.0'].includes(one);
  return app.services.flatMap(({ service, spec, count }) =>
    (spec.extras?.ports ?? []).flatMap(({ target, address, hostPort }) => {
      const other = wanted.find(
        ({ port, on }) => String(port) === hostPort && (covers(on, address) || covers(address, on)),
      );
      if (!other || count === 0 || !target.endsWith('/tcp')) return [];
      const reason = `has ${hostPort}, which the balancer publishes too: change it, or ${EXTENSION}.${other.key}`;
      return [{ path: ['services', service, 'ports'], reason }];
    }),
  );
}

function mountedVolumes(given: readonly string[], project: Project): Pick<Spec, 'volumes'> {
  const reject = (reason: string) => project.reject([{ path: [EXTENSION, 'balancer-volume'], reason }]);
  const volumes = given.map((volume) => {
    const source = volumeSource(volume);
    if (source === undefined) reject('must be SOURCE:TARGET[:ro], with an absolute target');
    if (!source || !/^[.~]/.test(source)) return volume;
    return `${resolve(project.directory, source.replace(/^~/, homedir()))}${volume.slice(source.length)}`;
  });
  try {
    return balancerVolumes({ 'balancer-volume': volumes, 'balancer-volume-rm': undefined });
  } catch (error) {
    if (error instanceof CliError) reject(error.message.replace('--balancer-volume ', ''));
    throw error;
  }
}

/** A balancer keeps its version, which `rollcall upgrade` changes, unless it is from before the app file. */
export function desiredAppBalancers(
  specs: readonly Spec[],
  containers: readonly FoundContainer[],
): DesiredContainer[] {
  return specs.map((spec, index) => {
    const node = balancerName(index);
    const peers = containers.filter((each) => each.spec?.image === spec.image && servesNames(each.spec.env));
    const model = peers.find((each) => each.node === node) ?? peers[0];
    return { node, role: 'balancer', spec, imageId: model?.imageId ?? UNRESOLVED };
  });
}

/**
 * Obtains the balancers' image, and checks what needs one.
 *
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`, `USAGE`
 */
export async function requireFitBalancers(
  [first]: readonly DesiredContainer[],
  { cluster: keys }: App,
  engine: Engine,
  host: ImageHost,
): Promise<void> {
  if (!first) return;
  const imageId = first.imageId || (await currentImage(first.spec.image, engine, host));
  await requireAddresses({ bind: keys.bind || undefined, 'stats-bind': keys['stats-bind'] }, imageId, engine);
}

async function currentImage(image: string, engine: Engine, host: ImageHost): Promise<string> {
  if (image === DEFAULT_BALANCER_IMAGE) await obtainImage(engine, image, host);
  const id = await requireNodeImage(engine, image, host);
  if ((await engine.finishedImage(id))?.config.Labels?.[SERVICE_NAMES_LABEL] !== undefined) return id;
  throw new CliError('IMAGE_UNFIT', `the image "${image}" at ${engine.host} is too old for a Compose file`, {
    advice: `Replace it with a current ${DEFAULT_BALANCER_IMAGE}, or rebuild it from one. Nothing was changed.`,
  });
}
