import type { Before } from '@rollcall/handler';
import type { BackendState, Route, ServiceRoute } from '@rollcall/membership';
import * as v from 'valibot';
import type { DrainStatus } from './drain.ts';
import type { Readiness } from './readiness.ts';
import type { BackendConfig } from './variables.ts';

/** The status of a backend: `roleStatus` in `/run/rollcall/status.json`. */
export interface BackendStatus {
  readonly service: string;
  readonly routes: readonly RouteStatus[];
  readonly port: number;
  readonly state: BackendState;
  readonly app: {
    readonly ready: boolean;
    /** ISO 8601. */
    readonly since: string;
    /** Why the last check failed. */
    readonly lastProblem?: string;
  };
  /** Present while this node is draining or drained. */
  readonly drain?: DrainStatus;
}

export interface RouteStatus {
  readonly route: Route;
  /** When the service first requested the route, in ISO 8601. */
  readonly since: string;
}

export function backendStatus(
  { service, port }: BackendConfig,
  serviceRoutes: readonly ServiceRoute[],
  state: BackendState,
  { ready, since, lastProblem }: Readiness,
  drain: DrainStatus | undefined,
): BackendStatus {
  return {
    service,
    routes: serviceRoutes.map(({ route, since }) => ({ route, since: new Date(since).toISOString() })),
    port,
    state,
    app: {
      ready,
      since: new Date(since).toISOString(),
      ...(lastProblem === undefined ? {} : { lastProblem }),
    },
    ...(drain === undefined ? {} : { drain }),
  };
}

/** The state that a previous handler left since the container started. */
export interface StateBefore {
  readonly state: BackendState;
  readonly readiness: Readiness;
  readonly routes: readonly ServiceRoute[];
}

const timestamp = v.pipe(
  v.string(),
  v.isoTimestamp(),
  v.transform((text) => Date.parse(text)),
);

/** The part of a `BackendStatus` that a restarted handler reads. */
const Status = v.object({
  app: v.object({ ready: v.boolean(), since: timestamp }),
  routes: v.array(v.object({ route: v.string(), since: timestamp })),
});

/**
 * Restores the state after a handler restart, so that the node stays in rotation or stays drained.
 *
 * @returns undefined if there was no previous handler, or it had no status yet
 */
export function stateBefore(before: Before | undefined): StateBefore | undefined {
  const status = v.safeParse(Status, before?.roleStatus);
  if (!before || !status.success) return undefined;
  const { ready, since } = status.output.app;
  const state = before.isDraining ? 'draining' : ready ? 'ready' : 'starting';
  return { state, readiness: { ready, since, failures: 0 }, routes: status.output.routes };
}
