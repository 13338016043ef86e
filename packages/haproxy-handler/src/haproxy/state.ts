import { type Route, tcpPortOf } from '@rollcall/membership';
import { keyOf, type Mode, type Server } from '../server.ts';
import type { BackendsAndPorts } from './backends-and-ports.ts';

/** HAProxy's current configuration, servers and processes. */
export interface HaproxyState {
  /** The process that accepts new connections. It changes with a reload or a restart. */
  readonly worker: number;
  /** The fingerprint of the worker's configuration; undefined if the handler did not generate it. */
  readonly fingerprint: string | undefined;
  /** Workers from before a reload that are still finishing their connections. */
  readonly oldWorkers: readonly number[];
  /** The services' backends and ports in its configuration. */
  readonly configured: BackendsAndPorts;
  /** Undefined if the configuration does not use the route map. */
  readonly routeMap: RouteMap | undefined;
  /** The servers of the configured backends, by `keyOf`. */
  readonly servers: ReadonlyMap<string, CurrentServer>;
}

/** A server as HAProxy reports it. */
export interface CurrentServer extends Omit<Server, 'mode'> {
  /** This package never sets `drain`, but users may. */
  readonly mode: Mode | 'drain';
  /** HAProxy's check finds it up, or has not run yet. */
  readonly up: boolean;
  /** Whether its health check is enabled. */
  readonly checked: boolean;
  /** Active and queued requests, summed over all workers. */
  readonly inFlight: number;
  /** The total number of requests that the current worker has sent to it. */
  readonly requests: number;
}

/** Maps route keys to backends. It also holds service settings; see `settingsKey`. */
export type RouteMap = ReadonlyMap<string, string>;

/** One change of HAProxy's servers or routes. */
export type Step =
  /** A server that is added as `ready` gets requests immediately, because its node has checked the app. */
  | { readonly do: 'add'; readonly server: Server }
  | (ServerName & { readonly do: 'set-address'; readonly address: string; readonly port: number })
  | (ServerName & { readonly do: 'set-weight'; readonly weight: number })
  | (ServerName & { readonly do: 'enable-check' })
  | (ServerName & { readonly do: Mode })
  /** Marks the server as up until HAProxy's next check. */
  | (ServerName & { readonly do: 'mark-up' })
  | (ServerName & { readonly do: 'delete' })
  /** Replaces all routes atomically. */
  | { readonly do: 'set-routes'; readonly routeMap: RouteMap };

type ServerName = Pick<Server, 'backend' | 'name'>;

/** The interface to HAProxy. Throws `BalancerError` HAPROXY_UNREACHABLE when it does not respond. */
export interface LoadBalancer {
  /** Slow with many servers. Throws `BACKEND_MISSING` if the configuration has no backend `web`. */
  read(): Promise<HaproxyState>;
  /** The PID of the worker that accepts new connections; undefined if there is none. */
  currentWorker(): Promise<number | undefined>;
  /** Whether a running port holder has not passed its sockets to the current worker. */
  hasMissedHolder(): Promise<boolean>;
  /** Counts the client requests and TCP connections in flight across all workers. */
  countStreams(): Promise<number>;
  /** Throws `STEP_REFUSED`, or `SERVER_BUSY` for a delete that has to wait. */
  apply(step: Step): Promise<void>;
  /** Starts a new process with the current file and the servers' states. Throws `START_FAILED`. */
  reload(): Promise<void>;
}

/** Returns a route's map key. It is matched as a prefix of `HOST/PATH/`, so only whole path segments match. */
export function mapKey(route: Route): string {
  return tcpPortOf(route) !== undefined || route.endsWith('/') ? route : `${route}/`;
}

/** No request can match this key, because hosts are compared in lowercase. */
export function settingsKey(backend: string): string {
  return `${backend}=SET`;
}

/** The map contains this key while there is a wildcard route. */
export const WILDCARDS_KEY = settingsKey('');

export function areSameRoutes(one: RouteMap, other: RouteMap): boolean {
  return one.size === other.size && [...one].every(([key, backend]) => other.get(key) === backend);
}

/** What a step changes: a server, by `keyOf`, or the routes. */
export function targetOf(step: Step): string {
  if (step.do === 'set-routes') return 'routes';
  return keyOf(step.do === 'add' ? step.server : step);
}

/** The state after these steps, if nothing else changes it meanwhile. */
export function stateAfter(state: HaproxyState, steps: readonly Step[]): HaproxyState {
  if (steps.length === 0) return state;
  const servers = new Map(state.servers);
  let { routeMap } = state;
  for (const step of steps) {
    const key = targetOf(step);
    const server = servers.get(key);
    if (step.do === 'set-routes') routeMap = step.routeMap;
    else if (step.do === 'add') servers.set(key, added(step.server));
    else if (step.do === 'delete') servers.delete(key);
    else if (server) servers.set(key, { ...server, ...changeBy(step) });
  }
  return { ...state, routeMap, servers };
}

function added(server: Server): CurrentServer {
  return { ...server, up: server.mode === 'ready', checked: true, inFlight: 0, requests: 0 };
}

function changeBy(step: Exclude<Step, { do: 'add' | 'delete' | 'set-routes' }>): Partial<CurrentServer> {
  switch (step.do) {
    case 'set-address':
      return { address: step.address, port: step.port };
    case 'set-weight':
      return { weight: step.weight };
    case 'enable-check':
      return { checked: true };
    case 'ready':
      return { mode: 'ready', up: true };
    case 'maint':
      return { mode: 'maint', up: false };
    case 'mark-up':
      return { up: true };
  }
}
