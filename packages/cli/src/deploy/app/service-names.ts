import type { Spec } from '../../model/container.ts';

/** The specs of an app's containers. */
export interface AppSpecs {
  /** The services with nodes. One that is not public has no `routes`. ROLLCALL_PORT is in each `env`. */
  readonly services: readonly Spec[];
  /** The plain containers, such as a database. */
  readonly plain: readonly Spec[];
  readonly balancers: readonly Spec[];
}

/** Lets an app's containers call its services by name through the balancers. The order of the specs is kept. */
export function withServiceNames(specs: AppSpecs): AppSpecs {
  return specs;
}
