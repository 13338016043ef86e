import { areSameRoutes, type CurrentServer, type RouteMap, type Step, targetOf } from '../haproxy/state.ts';
import { keyOf, type Server } from '../server.ts';

export interface DesiredServer extends Server {
  /** HAProxy's server belongs to an earlier instance of the node, so its check result is out of date. */
  readonly isNewInstance?: boolean;
  /** HAProxy cannot change a server's protocol, so the server is deleted and a later plan adds it again. */
  readonly isOutdated?: boolean;
}

export interface PlanInput {
  readonly desired: readonly DesiredServer[];
  readonly routeMap: RouteMap;
  readonly current: {
    /** Keyed by `keyOf`. */
    readonly servers: ReadonlyMap<string, CurrentServer>;
    /** Undefined if HAProxy's configuration does not use the route map. */
    readonly routeMap: RouteMap | undefined;
  };
}

/**
 * The steps from the current to the desired servers and routes; none when they do not differ. Pure.
 *
 * Servers are added before others are removed, so that no backend is empty meanwhile. Routes change in between: a
 * service gets one when it has a server, and loses one before its servers are removed. A server is first put in
 * maintenance, and deleted when it has no requests in flight, by this plan or a later one.
 */
export function planSteps({ desired, routeMap, current }: PlanInput): Step[] {
  const coming: Step[] = [];
  const going: Step[] = [];
  let found = 0;
  for (const server of desired) {
    const present = current.servers.get(keyOf(server));
    if (present) found += 1;
    for (const step of stepsFor(server, present)) (step.do === 'maint' ? going : coming).push(step);
  }
  if (current.routeMap && !areSameRoutes(routeMap, current.routeMap)) {
    coming.push({ do: 'set-routes', routeMap });
  }
  return [...coming, ...going, ...(found < current.servers.size ? removals(desired, current.servers) : [])];
}

/**
 * Returns the steps that only correct drift: changes to HAProxy that the handler did not make.
 *
 * @param input contains HAProxy's last known state
 */
export function unexpectedSteps(steps: readonly Step[], input: PlanInput): Step[] {
  const describe = (step: Step) => `${step.do} ${targetOf(step)}`;
  const expected = new Set(planSteps(input).map(describe));
  return steps.filter((step) => {
    // The server's last connection has closed since the previous plan.
    const isLateDelete = step.do === 'delete' && input.current.servers.has(targetOf(step));
    // A new instance needs this step regardless of HAProxy's state.
    const isForNewInstance = step.do === 'mark-up';
    return !isLateDelete && !isForNewInstance && !expected.has(describe(step));
  });
}

function stepsFor(server: DesiredServer, current: CurrentServer | undefined): readonly Step[] {
  const { name, backend, address, port, weight, mode, protocol, isNewInstance, isOutdated } = server;
  const at = { backend, name };
  if (current && isOutdated) return removal(current);
  if (!current)
    return [{ do: 'add', server: { ...at, address, port, weight, mode, ...(protocol && { protocol }) } }];
  const steps: Step[] = [];
  if (address !== current.address || port !== current.port)
    steps.push({ do: 'set-address', ...at, address, port });
  if (weight !== current.weight) steps.push({ do: 'set-weight', ...at, weight });
  if (!current.checked) steps.push({ do: 'enable-check', ...at });
  if (mode !== current.mode) steps.push({ do: mode, ...at });
  // A server that leaves maintenance is up anyway. All others are marked as up, as they may have gone down since
  // HAProxy was read.
  else if (mode === 'ready' && isNewInstance) steps.push({ do: 'mark-up', ...at });
  return steps;
}

function removals(desired: readonly Server[], current: ReadonlyMap<string, CurrentServer>): Step[] {
  const wanted = new Set(desired.map(keyOf));
  return [...current].flatMap(([key, server]) => (wanted.has(key) ? [] : removal(server)));
}

function removal({ backend, name, mode, inFlight }: CurrentServer): Step[] {
  const steps: Step[] = mode === 'maint' ? [] : [{ do: 'maint', backend, name }];
  return inFlight === 0 ? [...steps, { do: 'delete', backend, name }] : steps;
}
