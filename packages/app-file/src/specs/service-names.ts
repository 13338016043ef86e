import { NO_PORT, SERVICE_NAMES_ON, type Spec } from '@rollcall/deploy';
import { INTERNAL_ROUTE } from '@rollcall/membership';

/** The specs of an app's containers. */
export interface AppSpecs {
  /** The services with nodes. One that is not public has no `routes`. ROLLCALL_PORT is in each `env`. */
  readonly services: readonly Spec[];
  /** The plain containers, such as a database. */
  readonly plain: readonly Spec[];
  readonly balancers: readonly Spec[];
}

/**
 * Lets an app's containers call its services by name through the balancers. The order of the specs is kept. Only
 * balancers without name holders need the lists of names; otherwise, the plan drops them.
 */
export function withServiceNames({ services, plain, balancers }: AppSpecs): AppSpecs {
  const serviceNames = services.flatMap((spec) => (hasPort(spec) ? (spec.service ?? []) : [])).sort();
  const withRoute = (spec: Spec): Spec =>
    spec.routes || !hasPort(spec) ? spec : { ...spec, routes: [INTERNAL_ROUTE] };
  return {
    services: services.map((spec) => ({ ...withRoute(spec), serviceNames })),
    plain: plain.map((spec) => ({ ...spec, initialServiceNames: serviceNames })),
    // The balancers learn the names from the nodes, so a new service does not recreate them.
    balancers: balancers.map((spec) => ({ ...spec, env: { ...spec.env, ...SERVICE_NAMES_ON } })),
  };
}

function hasPort({ env }: Spec): boolean {
  return env['ROLLCALL_PORT'] !== NO_PORT;
}
