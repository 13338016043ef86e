import { defineHandler, joinVariables, type Role, type Variables } from '@rollcall/handler';
import type { Service } from '@rollcall/supervision';
import { announcement, Backend } from './backend.ts';
import type { Probe } from './check.ts';
import { initialRoutes } from './service-routes.ts';
import { stateBefore } from './status.ts';
import { type BackendVariables, backendVariables, NO_PORT, readByServices } from './variables.ts';
import { Worker } from './worker.ts';

/** A type of backend, such as `webapp` or `static`. */
export interface BackendType {
  /** For people: each type announces itself as `backend`. */
  readonly name: string;
  /** The default of ROLLCALL_PORT, where the app listens. */
  readonly port: number;
  /** The default of ROLLCALL_CHECK: a path, or `tcp`. */
  readonly check: string;
  /** The services besides Serf and the handler; none where the app runs in another container. */
  readonly services: readonly Service[];
  /** Has to pass, too, for the app to be ready: runs when the check that the balancers make as well has passed. */
  readonly probe?: Probe;
  /** ROLLCALL_PORT may be `none`, for an app that takes no requests: no balancer then knows the node. */
  readonly mayBeWorker?: boolean;
  /** Variables besides those of every backend, which the services read from their environment. */
  readonly variables?: Variables;
}

/**
 * The role of a node whose app takes requests. It announces the app when that is ready, and drains the node before it
 * ends. The default export of the type's package.
 *
 * @throws HandlerError `BAD_ROLE` when the description cannot work
 */
export function backendRole({ name, services, variables = {}, probe, ...defaults }: BackendType): Role {
  const own = backendVariables(defaults);
  const names = services.map((service) => service.name);
  return defineHandler<BackendVariables>({
    name,
    variables: joinVariables(own, readByServices(variables)),
    services,
    backendTags: (config, before) => {
      if (config.port === NO_PORT) return undefined;
      const known = stateBefore(before);
      return announcement(config, known?.state ?? 'starting', initialRoutes(config.routes, known?.routes));
    },
    start: (context) => {
      const before = stateBefore(context.before);
      if (context.config.port === NO_PORT) return new Worker(context, names, before, probe);
      return new Backend(context, names, before, probe);
    },
  });
}
