import { type ParsedSettings, parseSettings, type RejectedSetting } from '@rollcall/service-settings';
import type { Reloads } from './configuration/configuration-file.ts';
import { namedPortOf } from './haproxy/backends-and-ports.ts';
import type { HistoryEntry } from './history/event-history.ts';
import type { HttpsStatus } from './https/status.ts';
import type { BalancerState } from './reconciliation/reconciler.ts';
import type { RefusedRoute } from './routes/routing.ts';
import { keyOf, type Mode } from './server.ts';
import type { RefusedNode } from './servers/candidates.ts';
import { supersededServers } from './servers/reused-addresses.ts';

/** A server as `rollcall ps` shows it. */
export interface ServerStatus {
  readonly node: string;
  readonly service: string;
  /** The node's instance ID. */
  readonly boot: string;
  readonly address: string;
  readonly port: number;
  readonly state: Mode;
  /** Whether it passes HAProxy's health check. */
  readonly up: boolean;
  /** Why it gets no requests although its node is ready, worded to follow the node's name. */
  readonly problem?: string;
  /** The node is gone and a newer one has its address, but the cluster has not noticed yet. */
  readonly isAddressReused?: true;
  readonly inFlight: number;
  /** The cluster reports the node as failed, so the balancer relies on HAProxy's health check. */
  readonly suspect: boolean;
  /** ISO 8601. */
  readonly suspectSince?: string;
  /** When this instance was first ready, ISO 8601. */
  readonly since: string;
}

/** A service with servers, or one that had servers and was not removed. */
export interface ServiceStatus {
  readonly service: string;
  /** Its current routes, sorted: `shop.example.com/api`, `/`, `tcp:5432` ... */
  readonly routes: readonly string[];
  /** Its settings, without secrets; absent if it has none. */
  readonly settings?: readonly string[];
  readonly refusedSettings?: readonly RejectedSetting[];
  /** An access control setting is invalid, so every request is rejected. */
  readonly isClosed?: true;
  /** Its requests get the maintenance page. */
  readonly inMaintenance?: true;
  /** It has no servers: requests for its routes get 503. */
  readonly isAway?: true;
}

/** `roleStatus` in a balancer's `/run/rollcall/status.json`. */
export interface BalancerStatus {
  readonly servers: readonly ServerStatus[];
  /** Sorted by name. */
  readonly services: readonly ServiceStatus[];
  readonly refused: readonly RefusedNode[];
  /** Routes that services requested but were not granted. */
  readonly refusedClaims: readonly RefusedRoute[];
  /** The nodes whose heartbeats are watched; absent at balancers of earlier versions. */
  readonly heartbeats?: readonly string[];
  /** Whether it accepts the connections of its port holders yet; absent if it has none. */
  readonly acceptsHeldPorts?: boolean;
  /** Present while it accepts the connections of a gateway. */
  readonly acceptsGateway?: true;
  /** The ports in HAProxy's configuration for each service's name holder; absent if it serves no calls by name. */
  readonly names?: Readonly<Record<string, readonly number[]>>;
  readonly reloads: Reloads;
  /** The number of changes that were applied through HAProxy's runtime API. */
  readonly runtimeChanges: number;
  /** The number of workers from before a reload that are still finishing their connections. */
  readonly oldWorkers: number;
  /** Why the configured template is not in use. */
  readonly templateProblem?: string;
  /** A recent redirect loop behind a CDN, and how to stop it. */
  readonly redirectProblem?: string;
  /** Absent if HTTPS is disabled or failed to start. */
  readonly https?: HttpsStatus;
  readonly settings: {
    readonly template: string;
    readonly adminPort: number | null;
    readonly failedGraceSeconds: number;
    readonly hardStopSeconds: number;
  };
  /** The history of each node, oldest event first. */
  readonly stories: Readonly<Record<string, readonly HistoryEntry[]>>;
}

export function serverStatuses({ registered, desired, current }: BalancerState): ServerStatus[] {
  const superseded = supersededServers(registered);
  return registered.map((server, index) => {
    const { name, service, boot, address, port, mode, since, failedSince } = server;
    const known = current?.servers.get(keyOf(server));
    const wanted = desired[index];
    return {
      node: name,
      service,
      boot,
      address,
      port,
      state: known?.mode === 'ready' ? mode : 'maint',
      up: known?.up ?? false,
      ...(mode === 'ready' &&
        (wanted?.mode === 'maint' || wanted?.weight === 0) && { problem: wanted.cause }),
      ...(superseded.has(server) && !(known?.up && wanted?.mode === 'ready') && { isAddressReused: true }),
      inFlight: known?.inFlight ?? 0,
      suspect: failedSince !== undefined,
      ...(failedSince !== undefined && { suspectSince: new Date(failedSince).toISOString() }),
      since: new Date(since).toISOString(),
    };
  });
}

export function nameStatuses({ current }: BalancerState): Record<string, number[]> {
  const names = new Map<string, number[]>();
  for (const { service, port } of [...(current?.configured ?? [])].flatMap((name) => namedPortOf(name) ?? []))
    names.set(service, [...(names.get(service) ?? []), port]);
  return Object.fromEntries(names);
}

function withoutEffect({ shown }: ParsedSettings): RejectedSetting[] {
  const reason = 'has no effect: the haproxy.cfg template lacks the rules for settings';
  return shown.map((setting) => ({ setting: setting.split('=', 1)[0] ?? '', reason }));
}

/** Reports a `forward-auth` that no node can respond to, which usually means a typo. */
function missingAuthService({ values }: ParsedSettings, backends: ReadonlySet<string>): RejectedSetting[] {
  const service = values.get('forward-auth')?.[0]?.split('/', 1)[0];
  if (service === undefined || backends.has(service)) return [];
  const reason = `names the service "${service}", which has no HTTP nodes; every request gets 503`;
  return [{ setting: 'forward-auth', reason }];
}

function unbuffered({ values }: ParsedSettings, reason: string | undefined): RejectedSetting[] {
  return reason !== undefined && values.get('buffering')?.[0] === 'on'
    ? [{ setting: 'buffering', reason }]
    : [];
}

export function serviceStatuses(
  { routing, away, registered }: BalancerState,
  inMaintenance: ReadonlySet<string>,
  appliesSettings: boolean,
  bufferingProblem?: string,
): ServiceStatus[] {
  const awayNames = new Set(away.map(({ service }) => service));
  const backends = new Set(registered.map(({ backend }) => backend));
  return [...routing.granted].map(([service, routes]) => {
    const settings = routing.settings.get(service) ?? parseSettings('');
    const problems = appliesSettings
      ? [...missingAuthService(settings, backends), ...unbuffered(settings, bufferingProblem)]
      : withoutEffect(settings);
    const rejected = [...problems, ...settings.rejected];
    return {
      service,
      routes,
      ...(appliesSettings && settings.shown.length > 0 && { settings: settings.shown }),
      ...(rejected.length > 0 && { refusedSettings: rejected }),
      ...(appliesSettings && settings.isClosed && { isClosed: true as const }),
      ...(inMaintenance.has(service) && { inMaintenance: true as const }),
      ...(awayNames.has(service) && { isAway: true as const }),
    };
  });
}
