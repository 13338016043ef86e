/** The balancers of an app. Unlike an omitted option of `rollcall up`, an omitted key means its default. */
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import type { Cluster } from '../../cluster/cluster.ts';
import { tcpPortsOf } from '../../cluster/overview/services.ts';
import { servesDns } from '../../engine/create-options.ts';
import type { Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { volumeSource } from '../../model/mounts.ts';
import { withIpv6Network } from '../../model/networks.ts';
import { balancerVolumes, DEFAULT_BALANCER_IMAGE } from '../desired/balancers.ts';
import { choosePorts, firstBalancerPorts, requireDnsPort } from '../ports/balancer-ports.ts';
import { portHolder } from '../ports/port-holder.ts';
import type { App } from './file/app.ts';
import { EXTENSION } from './file/extension.ts';
import type { Project } from './file/project.ts';

/** A server's loopback address would be of no use to anyone. */
const SERVER_DEFAULTS = { bind: '0.0.0.0', http: 80 };

/** @throws CliError `APP_FILE_INVALID`, `PORT_TAKEN`, `USAGE` */
export async function balancerSpecs(
  app: App,
  project: Project,
  { name, engine, containers, all }: Cluster,
): Promise<Spec[]> {
  const keys = app.cluster;
  const { 'balancer-image': image = DEFAULT_BALANCER_IMAGE, 'balancer-env': env = {} } = keys;
  const defaults = /^(ssh|tcp):/.test(keys.host ?? '') ? SERVER_DEFAULTS : undefined;
  const routes = app.services.flatMap(({ spec }) => spec.routes ?? []);
  // Services that were added with `rollcall up` keep their published ports.
  const others = containers.flatMap(({ spec }) => (spec?.isFromFile ? [] : (spec?.routes ?? [])));
  const published = containers.flatMap(({ spec }) => Object.keys(spec?.published?.tcp ?? {}).map(Number));
  const httpsPort = keys.https ? 443 : undefined;
  const options = {
    bind: keys.bind ?? defaults?.bind,
    'stats-bind': keys['stats-bind'],
    http: keys.http ?? defaults?.http,
    https: keys.https,
    'https-port': keys['https-port'],
    stats: keys.stats,
    // An sni: route may share the port of HTTPS, which is published anyway.
    publish: [...tcpPortsOf(routes), ...tcpPortsOf(others).filter((port) => published.includes(port))].filter(
      (port) => port !== httpsPort,
    ),
  };
  const first = firstBalancerPorts(options, routes, []);
  const holderOf = portHolder(engine, all, name);
  const volumes = mountedVolumes(keys['balancer-volume'] ?? [], project);
  const found = containers.filter(({ role }) => role === 'balancer');
  try {
    if (servesDns(env)) await requireDnsPort(first.bind, holderOf);
    const ports = await choosePorts(keys.balancers ?? 1, first, found, holderOf);
    return ports.map((each) => withIpv6Network({ image, env, published: each, ...volumes }, name));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const advice = `Free the port, or set another one under ${EXTENSION}: http, https-port, stats or the route's.`;
    throw new CliError(error.code, error.message.replaceAll('--', ''), { advice, cause: error });
  }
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
