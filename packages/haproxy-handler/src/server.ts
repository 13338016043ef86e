import { type AppProtocol, type ServiceRoute, tcpPortOf } from '@rollcall/membership';

/**
 * Whether a server gets requests. In HAProxy's `maint` it gets no new ones, not even from clients with a sticky cookie
 * as in `drain`, and those in flight are completed.
 */
export type Mode = 'ready' | 'maint';

/** A node's app as a server of HAProxy. */
export interface Server {
  /** The node's name. */
  readonly name: string;
  /** HAProxy's backend that it is in: see `backendFor`. */
  readonly backend: string;
  /** An IP literal without brackets. */
  readonly address: string;
  readonly port: number;
  /** 1-256 */
  readonly weight: number;
  readonly mode: Mode;
  /** What the app speaks; by default HTTP/1, or anything by TCP. */
  readonly protocol?: AppProtocol;
}

/** A server with data of its node. */
export interface RegisteredServer extends Server {
  /** The service that the node belongs to. */
  readonly service: string;
  /** The routes that the node announces for its service. */
  readonly routes: readonly ServiceRoute[];
  /** The service's settings, as the node announces them. */
  readonly settings?: string;
  /** The version of the node's app, if it announces one. */
  readonly release?: string;
  /** The node's instance ID. */
  readonly boot: string;
  /** The port of the node's identity server; absent for nodes of an earlier release. */
  readonly identityPort?: number;
  /** When this instance was first ready, ms since the epoch. */
  readonly since: number;
  /** The reason for its mode, to be read after its name. */
  readonly cause: string;
  /** Since when the node has failed, ms since the epoch. */
  readonly failedSince?: number;
}

/** The service of a node that names none. Every template has a backend for it. */
export const WEB = 'web';

const TCP = 'tcp:';

/**
 * The backend of a service: its name, or `tcp:NAME` for nodes that ask for TCP ports, as a backend speaks either HTTP
 * or TCP.
 */
export function backendFor(service: string, routes: readonly ServiceRoute[]): string {
  return routes.some(({ route }) => tcpPortOf(route) !== undefined) ? `${TCP}${service}` : service;
}

export function isTcp(backend: string): boolean {
  return backend.startsWith(TCP);
}

export function serviceOf(backend: string): string {
  return isTcp(backend) ? backend.slice(TCP.length) : backend;
}

/** `BACKEND/NAME`, as HAProxy's commands name a server. */
export function keyOf({ backend, name }: Pick<Server, 'backend' | 'name'>): string {
  return `${backend}/${name}`;
}

/** `address:port`, with brackets where IPv6 needs them. */
export function endpoint({ address, port }: Pick<Server, 'address' | 'port'>): string {
  return `${address.includes(':') ? `[${address}]` : address}:${port}`;
}
