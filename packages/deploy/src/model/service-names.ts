/** How containers are set up to call services by name. See docs/internals/balancer.md. */
import type { Environment, Spec } from './container.ts';

/** The balancers' network alias, to which containers from before the name holders have a link for each service. */
export const BALANCERS_ALIAS = 'rollcall-balancers';

export const SERVICE_NAMES_ON: Environment = { ROLLCALL_SERVICE_NAMES: 'on' };

/** Balancer images that can serve calls by name have this label. */
export const SERVICE_NAMES_LABEL = 'rollcall.service-names';

export function servesNames(env: Environment): boolean {
  return env['ROLLCALL_SERVICE_NAMES']?.trim().toLowerCase() === 'on';
}

/** Where a balancer's container receives HTTP from outside. Port 80 may be for calls by name. */
export function publicHttpPort(env: Environment): number {
  return servesNames(env) ? 7880 : 80;
}

export function withoutLinks({
  serviceNames: _names,
  initialServiceNames: _initial,
  ownNames: _own,
  ...spec
}: Spec): Spec {
  return spec;
}

/** Another app may use the same names in an external network. */
export function callingHolders(spec: Spec): Spec {
  const ownNames = spec.serviceNames ?? spec.initialServiceNames ?? spec.ownNames;
  return { ...withoutLinks(spec), ...(spec.networks?.length && ownNames && { ownNames }) };
}
