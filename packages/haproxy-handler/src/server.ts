import { type AppProtocol, type ServiceRoute, tcpPortOf } from '@rollcall/membership';

/**
 * Whether a server gets requests. In `maint`, requests in flight complete and no new ones arrive. HAProxy's
 * `drain` mode would still admit clients with a sticky cookie.
 */
export type Mode = 'ready' | 'maint';

/** The HAProxy server for a node's app. */
export interface Server {
  /** The node's name. */
  readonly name: string;
  /** The name of its HAProxy backend; see `backendFor`. */
  readonly backend: string;
  /** An IP literal without brackets. */
  readonly address: string;
  readonly port: number;
  /** 1-256, or 0 while it only gets the requests of its sticky sessions. */
  readonly weight: number;
  readonly mode: Mode;
  /** The app's protocol. Default: HTTP/1, or raw TCP in a TCP backend. */
  readonly protocol?: AppProtocol;
}

/** A server with its node's metadata. */
export interface RegisteredServer extends Server {
  /** The service that the node belongs to. */
  readonly service: string;
  /** The app's other TCP ports, for calls by name. */
  readonly otherPorts?: readonly number[];
  /** The routes that the node announces for its service. */
  readonly routes: readonly ServiceRoute[];
  /** The service's settings, as the node announces them. */
  readonly settings?: string;
  /** The version of the node's app, if it announces one. */
  readonly release?: string;
  /** The node's instance ID. */
  readonly boot: string;
  /** The port of the node's identity server; absent for nodes of an earlier Rollcall version. */
  readonly identityPort?: number;
  /** When this instance was first ready, ms since the epoch. */
  readonly since: number;
  /** The reason for its mode, worded to follow the node's name. */
  readonly cause: string;
  /** When the node was first seen as failed, in ms since the epoch. */
  readonly failedSince?: number;
}

/** The default service. Every template has a backend for it. */
export const WEB = 'web';

const TCP = 'tcp:';

/**
 * Returns a service's backend name: `NAME`, or `tcp:NAME` for TCP routes, because a backend is either in HTTP
 * mode or in TCP mode.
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
