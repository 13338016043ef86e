import { backendVariables } from '@rollcall/backend';

/** The variables for a node's service and routes, which are the same for all types of backends. */
export const {
  service: serviceVariable,
  routes: routesVariable,
  check: checkVariable,
} = backendVariables({
  port: 1,
  check: 'tcp',
});

/** This value of ROLLCALL_PORT marks a worker, which serves no requests. */
export const NO_PORT = 'none';

export const DEFAULT_SERVICE = serviceVariable.fallback;

/** Maps each variable that cannot be set directly to the option that sets it. */
export const RESERVED_VARIABLES = { ROLLCALL_SERVICE: '--service', ROLLCALL_ROUTE: '--route' };

/** The option to append to a command that a message suggests. It is empty for the default service. */
export function serviceFlag(name: string = DEFAULT_SERVICE): string {
  return name === DEFAULT_SERVICE ? '' : ` --service ${name}`;
}
