import {
  balancerName,
  CERTIFICATE_STORE,
  CliError,
  type Cluster,
  type DesiredContainer,
  type Environment,
  HOLDER_SOCKETS,
  KEY_DIRECTORY,
  newestBalancer,
  type RunSettings,
  regularBalancers,
  type Spec,
  withIpv6Network,
} from '@rollcall/deploy';
import {
  balancerPortUser,
  choosePorts,
  DEFERRED_IMAGE,
  firstBalancerPorts,
  type ImageHost,
  type PortOptions,
  requireAddresses,
  requireDnsPort,
  requireNodeImage,
  servesDns,
  usableBind,
} from '@rollcall/drivers';
import type { Route } from '@rollcall/membership';
import { changedEnvironment } from './environment.ts';
import { changedRunSettings } from './run-settings.ts';

export const DEFAULT_BALANCER_IMAGE = 'rollcall/haproxy';

/** The command-line options for the balancers. Omitted options keep their current values. */
export interface BalancerOptions extends PortOptions {
  readonly balancers: number | undefined;
  readonly 'balancer-image': string | undefined;
  readonly 'balancer-env': Environment | undefined;
  readonly 'balancer-env-rm': readonly string[] | undefined;
  readonly 'balancer-volume': readonly string[] | undefined;
  readonly 'balancer-volume-rm': readonly string[] | undefined;
}

/**
 * The balancers that a cluster should have.
 *
 * @param routes the routes on the command line
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`, `PORT_TAKEN`, `USAGE`
 */
export async function desiredBalancers(
  options: BalancerOptions,
  routes: readonly Route[],
  { name, engine, containers, all }: Cluster,
  host: ImageHost,
): Promise<DesiredContainer[]> {
  const found = regularBalancers(containers);
  const before = newestBalancer(containers)?.spec;
  const image = options['balancer-image'] ?? before?.image ?? DEFAULT_BALANCER_IMAGE;
  const variables = { set: options['balancer-env'], unset: options['balancer-env-rm'] };
  const env = changedEnvironment(variables, before?.env);
  const volumes = balancerVolumes(options, before);
  const imageId = await requireNodeImage(engine, image, host);
  // The host is examined with a container of that image.
  const hasImage = imageId !== DEFERRED_IMAGE;
  if (hasImage) await requireAddresses(options, imageId, engine);
  const allRoutes = [...routes, ...containers.flatMap(({ spec }) => spec?.routes ?? [])];
  const bind = hasImage
    ? await usableBind(options.bind, imageId, { name, engine }, host.progress)
    : options.bind;
  const first = firstBalancerPorts({ ...options, bind }, routes, found, allRoutes);
  const userOf = balancerPortUser(first, { name, engine, all });
  if (servesDns(env)) await requireDnsPort(first.bind, userOf);
  const ports = await choosePorts(options.balancers ?? (found.length || 1), first, found, userOf);
  const specs = ports.map((published) => ({ image, env, published, ...volumes }));
  return withConnectivity(specs, name).map((spec, index) => ({
    node: balancerName(index),
    role: 'balancer',
    spec,
    imageId,
  }));
}

/**
 * Completes the specs of a cluster's balancers with what follows from their ports. The others also accept the clients of
 * the first, which would otherwise wait in its port holders while it is down, instead of trying another balancer.
 */
export function withConnectivity(specs: readonly Spec[], cluster: string): Spec[] {
  const sharedPorts = specs[0]?.published;
  return specs.map((spec, index) =>
    withIpv6Network({ ...spec, ...(index > 0 && sharedPorts && { sharedPorts }) }, cluster),
  );
}

/**
 * Applies `--balancer-volume` and `--balancer-volume-rm` to the balancers' current volumes.
 *
 * @throws CliError `USAGE`
 */
export function balancerVolumes(
  options: Pick<BalancerOptions, 'balancer-volume' | 'balancer-volume-rm'>,
  before: RunSettings = {},
): Pick<RunSettings, 'volumes'> {
  const changes = { volume: options['balancer-volume'], 'volume-rm': options['balancer-volume-rm'] };
  const { volumes } = changedRunSettings(changes, undefined, before);
  // The gossip key would be written into the user's directory, or the issued certificates would be hidden.
  const reserved = Object.keys(volumes ?? {}).find(
    (path) =>
      [KEY_DIRECTORY, HOLDER_SOCKETS].includes(path) || `${path}/`.startsWith(`${CERTIFICATE_STORE}/`),
  );
  if (reserved === undefined) return volumes ? { volumes } : {};
  throw new CliError(
    'USAGE',
    `--balancer-volume cannot mount ${reserved}, where Rollcall keeps its own files`,
    {
      advice:
        'Mount custom certificates at /etc/rollcall/certificates, and error pages at /etc/rollcall/pages.',
    },
  );
}
