/** Aliases for the names that earlier versions exported. */
import type { ServiceRoute } from '@rollcall/membership';
import { backendAndPortsOf } from './haproxy/backends-and-ports.ts';
import type { HistoryEntry } from './history/event-history.ts';
import type { EventName } from './history/server-events.ts';
import type { RefusedRoute } from './routes/routing.ts';
import type { Server } from './server.ts';
import type { RefusedNode } from './servers/candidates.ts';

/** @deprecated Use `EventName`. */
export type Happening = EventName;
/** @deprecated Use `HistoryEntry`. */
export type StoryEntry = HistoryEntry;
/** @deprecated Use `RefusedRoute`. */
export type RefusedClaim = RefusedRoute;
/** @deprecated Use `RefusedNode`. */
export type Refusal = RefusedNode;
/** @deprecated Use `backendAndPortsOf`, with `routes` for `claims`. */
export function sectionsFor(
  { backend, claims }: Pick<Server, 'backend'> & { readonly claims: readonly ServiceRoute[] },
  ownPorts: readonly number[],
): string[] {
  return backendAndPortsOf({ backend, routes: claims }, ownPorts);
}
