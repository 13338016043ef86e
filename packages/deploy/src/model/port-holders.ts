/**
 * A port holder is a small container that publishes one TCP port for the first balancer, and keeps it open while that
 * balancer is replaced. See docs/internals/balancer.md.
 */
import type { DesiredContainer, HostPort, Published } from './container.ts';
import { statsAddress } from './container.ts';
import type { EngineContainer } from './engine-container.ts';
import type { ImageConfig } from './image-config.ts';
import { balancerName, STAND_IN } from './names.ts';

/** Balancer images that can use port holders have this label. */
const SUPPORT_LABEL = 'rollcall.port-holders';
/** The label of a port holder. Its value is the `addressOf` its port. */
export const PORT_LABEL = 'rollcall.port';
/** The label of a balancer whose ports are published by holders. Its value lists their addresses, separated by commas. */
export const HELD_PORTS_LABEL = 'rollcall.held-ports';

export function supportsPortHolders({ Labels }: ImageConfig): boolean {
  return Labels?.[SUPPORT_LABEL] === 'supported';
}

/** The first balancer and its stand-in use holders for their TCP ports. */
export function ownsPortHolders({ node }: Pick<DesiredContainer, 'node'>): boolean {
  return node === balancerName(0) || node === STAND_IN;
}

/** `ADDRESS:PORT`, which is also the name of the holder's socket. */
export function addressOf({ address, port }: HostPort): string {
  return `${address}:${port}`;
}

export function parseAddresses(label: string): HostPort[] {
  return label.split(',').flatMap((each) => {
    const [, address, port] = /^(.+):(\d+)$/.exec(each) ?? [];
    return address === undefined ? [] : [{ address, port: Number(port) }];
  });
}

/** The TCP ports of a balancer on the host. */
export function hostPorts(published: Published): HostPort[] {
  const { bind, http, https, stats, tcp = {} } = published;
  const ports = [http, https ?? [], Object.values(tcp)].flat().map((port) => ({ address: bind, port }));
  return [...ports, { address: statsAddress(published), port: stats }];
}

/** A cluster uses each port number once, on whichever address. */
export function portHolderName(cluster: string, { port }: HostPort): string {
  return `rollcall.port.${cluster}.${port}`;
}

/** The volume with the sockets of a cluster's holders. */
export function socketsVolume(cluster: string): string {
  return `rollcall.ports.${cluster}`;
}

export type PortHolder = EngineContainer & HostPort;

export function portHolders(cluster: string, all: readonly EngineContainer[]): PortHolder[] {
  return all.flatMap((container) =>
    parseAddresses(container.labels[PORT_LABEL] ?? '')
      .filter((port) => container.name === portHolderName(cluster, port))
      .map((port) => ({ ...container, ...port })),
  );
}
