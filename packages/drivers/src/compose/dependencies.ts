/** What `docker compose up` does before it starts a service: it runs jobs, starts other services, and waits for them. */

import {
  CliError,
  type Cluster,
  call,
  composedContainers,
  type DeployContext,
  type EngineContainer,
  otherChange,
  poll,
  type Step,
} from '@rollcall/deploy';
import { plainExcerpt } from '@rollcall/deploy/internal';
import type { Dependency } from './definition.ts';
import type { Compose } from './program.ts';
import { isRunning } from './services.ts';

const POLL_MS = 200;
const LOG_LINES = 20;

/**
 * A job runs every time. Any other service that runs is left as it is. As in Compose, there is no timeout: a migration
 * takes as long as it takes.
 *
 * The step fails with `COMPOSE_FAILED` when a required job fails, or a required service does not become healthy.
 */
export function dependencyStep(dependency: Dependency, compose: Compose, cluster: Cluster): Step {
  const { service, condition, required } = dependency;
  const isJob = condition === 'service_completed_successfully';
  const starts = isJob || !composedContainers([service], cluster).some(isRunning);
  const change = isJob ? otherChange('run', service, 'job') : otherChange('start', service, 'dependency');
  const run = async (context: DeployContext) => {
    try {
      await satisfy(dependency, starts, compose, context);
    } catch (error) {
      if (required || !(error instanceof CliError && error.code === 'COMPOSE_FAILED')) throw error;
      context.progress.warn(`${error.message}. It is not required, so the deploy continues.`);
    }
  };
  return { changes: starts ? [change] : [], operations: [call('satisfy dependency', run)] };
}

async function satisfy(
  { service, condition }: Dependency,
  starts: boolean,
  compose: Compose,
  context: DeployContext,
): Promise<void> {
  const { name, engine, progress } = context;
  const isJob = condition === 'service_completed_successfully';
  if (starts) {
    progress.waiting(`Compose to start ${service}`);
    await compose.run(['up', '--detach', '--no-deps', service], name, engine.variables);
    progress.done(service, 'started by Compose');
  }
  if (condition === 'service_started') return;
  for (const container of composedContainers([service], await context.read())) {
    await poll(context, { everyMs: POLL_MS }, () => {
      progress.waiting(`${service} to ${isJob ? 'complete' : 'become healthy'}`);
      return (isJob ? hasCompleted : isHealthy)(container, service, context);
    });
  }
  progress.done(service, isJob ? 'completed' : 'healthy');
}

async function hasCompleted(
  container: EngineContainer,
  service: string,
  context: DeployContext,
): Promise<boolean> {
  const { state, exitCode } = await context.engine.life(container.id);
  if (state === 'running' || state === 'paused') return false;
  if (exitCode === 0) return true;
  throw await failure(`the job "${service}" exited with code ${exitCode}`, container, context);
}

async function isHealthy(
  container: EngineContainer,
  service: string,
  context: DeployContext,
): Promise<boolean> {
  const [{ state }, health] = await Promise.all([
    context.engine.life(container.id),
    context.engine.health(container.id),
  ]);
  const dependency = `the dependency "${service}"`;
  if (state !== 'running') throw await failure(`${dependency} is ${state}`, container, context);
  if (!health)
    throw await failure(`${dependency} has no health check, which service_healthy needs`, container, context);
  if (health.status === 'unhealthy') throw await failure(`${dependency} is unhealthy`, container, context);
  return health.status === 'healthy';
}

async function failure(
  message: string,
  { id, name }: EngineContainer,
  { engine }: DeployContext,
): Promise<CliError> {
  const lines = await plainExcerpt(id, engine, LOG_LINES);
  const log = lines.length > 0 ? [`Its last lines (\`docker logs ${name}\`):`, ...lines] : [];
  return new CliError('COMPOSE_FAILED', message, { advice: [...log, 'No node was replaced.'] });
}
