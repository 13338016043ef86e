import { defineHandler, joinVariables, type Role, type Variables } from '@rollcall/handler';
import type { Service } from '@rollcall/supervision';
import { announcement, Backend } from './backend.ts';
import type { Probe } from './check.ts';
import { Job } from './job.ts';
import { type JobConfig, jobVariables } from './job-variables.ts';
import { initialRoutes } from './service-routes.ts';
import { stateBefore } from './status.ts';
import { type BackendVariables, backendVariables, NO_PORT, readByServices } from './variables.ts';
import { Worker } from './worker.ts';

/** A type of backend, such as `webapp` or `static`. */
export interface BackendType {
  /** The display name. Every type announces the role `backend`. */
  readonly name: string;
  /** The default of ROLLCALL_PORT, where the app listens. */
  readonly port: number;
  /** The default of ROLLCALL_CHECK: a path, or `tcp`. */
  readonly check: string;
  /** The s6 services in addition to Serf and the handler; empty if the app runs in another container. */
  readonly services: readonly Service[];
  /** An additional readiness check, which runs after the standard check has passed. */
  readonly probe?: Probe;
  /** Allows ROLLCALL_PORT=none for an app that serves no requests. Balancers do not register such a node. */
  readonly mayBeWorker?: boolean;
  /** Allows ROLLCALL_SCHEDULE, and names the s6 service that then runs at those times. */
  readonly job?: string;
  /** Additional variables, which the s6 services read from their environment. */
  readonly variables?: Variables;
}

type OwnVariables = BackendVariables & typeof jobVariables;

/**
 * Creates the role for a node whose app serves requests. The role announces the app once it is ready, and
 * drains the node before it stops. Use it as the default export of the backend type's package.
 *
 * @throws HandlerError `BAD_ROLE` if the definition is invalid
 */
export function backendRole({ name, services, variables = {}, probe, job, ...defaults }: BackendType): Role {
  // A type without `job` lacks those variables, so its `schedule` is never read.
  const own = { ...backendVariables(defaults), ...(job !== undefined && jobVariables) } as OwnVariables;
  const jobOf = ({ schedule }: JobConfig) => (job && schedule ? { app: job, cron: schedule } : undefined);
  const names = services.map((service) => service.name);
  return defineHandler<OwnVariables>({
    name,
    variables: joinVariables(own, readByServices(variables)),
    services,
    backendTags: (config, before) => {
      if (config.port === NO_PORT || jobOf(config)) return undefined;
      const known = stateBefore(before);
      return announcement(config, known?.state ?? 'starting', initialRoutes(config.routes, known?.routes));
    },
    oneShots: (config) => names.filter((each) => each === jobOf(config)?.app),
    start: (context) => {
      const scheduled = jobOf(context.config);
      if (scheduled) return Job.start(context, scheduled.app, scheduled.cron);
      const before = stateBefore(context.before);
      if (context.config.port === NO_PORT) return new Worker(context, names, before, probe);
      return new Backend(context, names, before, probe);
    },
  });
}
