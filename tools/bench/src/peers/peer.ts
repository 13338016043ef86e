import type { Cluster, ContainerOptions, Stage, TestContainer } from '@rollcall/testkit';

/** The certificate and key that a peer's container has for HTTPS, in one file. */
export const CERTIFICATE_FILE = '/etc/site.pem';

/** The same as Rollcall's. */
export const CONNECT_TIMEOUT = '1500ms';
/** For peers with only passive health checks, which need a timeout to notice a node that hangs. */
export const RESPONSE_TIMEOUT = '2s';

/** The container of an installed peer, without its configuration. */
export type Installation = Pick<ContainerOptions, 'image' | 'files'>;

/** How a peer is started. */
export type Setup = Pick<ContainerOptions, 'cmd' | 'files' | 'binds'>;

/** Another reverse proxy, configured as its documentation recommends, and without an access log. */
export interface Peer {
  /** Includes the version. */
  readonly name: string;
  install(stage: Stage): Promise<Installation>;
  /** Serves HTTP on port 80, and HTTPS with HTTP/2 on port 443, from port 80 of fixed hosts. */
  fixed(hosts: readonly string[]): Setup;
  /** Absent if the peer is not compared while nodes change. */
  readonly discovery?: {
    readonly method: string;
    /** Serves HTTP on port 80, from port 3000 of the network's containers that are named `web`. */
    setup(network: string): Setup;
    /** Additional options for the `web` containers. */
    nodeOptions?(network: string): Pick<ContainerOptions, 'labels' | 'files' | 'healthCheck'>;
    /** The peer gets this signal after nodes were added or removed. */
    readonly reloadSignal?: NodeJS.Signals;
  };
}

export function containerOf(installation: Installation, setup: Setup): ContainerOptions {
  return { ...installation, ...setup, files: { ...installation.files, ...setup.files }, user: '0' };
}

interface FixedOptions extends Pick<ContainerOptions, 'aliases' | 'ports'> {
  readonly hosts: readonly string[];
  /** With its key, as PEM. */
  readonly certificate: string;
}

/** Starts a peer in front of fixed hosts. */
export function startFixed(
  { stage, network }: Cluster,
  peer: Peer,
  installation: Installation,
  { hosts, certificate, ...addresses }: FixedOptions,
): Promise<TestContainer> {
  const options = containerOf(installation, peer.fixed(hosts));
  const files = { ...options.files, [CERTIFICATE_FILE]: certificate };
  return stage.run({ ...options, ...addresses, files, network, healthCheck: 'never' });
}
