/** Changes Swarm services, and reverts them if that fails. */
import { isDeepStrictEqual } from 'node:util';
import type { SwarmState } from '../../engine/swarm/api.ts';
import type { Service, ServiceSpec } from '../../engine/swarm/objects.ts';
import { isWanted, presentTasks, revisionOf } from '../../engine/swarm/tasks.ts';
import { CliError } from '../../model/errors.ts';
import { Interruption } from '../../model/interruption.ts';
import { msg, suggest } from '../../model/message.ts';
import { afterRollback } from '../reconcile/after-rollback.ts';
import type { SwarmContext } from './context.ts';
import { untilConverged } from './wait.ts';

/**
 * A new service stays after a failure, as a new container does on one host. An interruption starts a rollback, because
 * Swarm would otherwise finish an update that nobody watches.
 *
 * @param before the state from which the specs were derived
 * @param verify waits for the change, and throws if it is bad
 * @throws CliError the fault, after the services are as before
 * @throws Interruption once that rollback has started
 */
export async function updateServices(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  context: SwarmContext,
  verify: () => Promise<void>,
): Promise<void> {
  const { engine, signal, progress } = context;
  const previous: ServiceSpec[] = [];
  signal.throwIfAborted();
  try {
    for (const spec of specs) {
      const current = before.services.find(({ Spec }) => Spec.Name === spec.Name);
      if (!current) {
        await engine.api.createService(spec);
        continue;
      }
      const origin = unfinishedUpdateFrom(current, before);
      if (needsWrite(spec, current.Spec, origin !== undefined)) {
        await engine.api.updateService(spec);
        previous.push(origin ?? current.Spec);
      } else if (origin) previous.push(origin);
    }
    await verify();
  } catch (error) {
    if (previous.length === 0) throw error;
    const names = previous.map(({ Name }) => Name);
    // Without the lock, which is the only other reason for an abort, another command is changing the services.
    if (signal.aborted && !(signal.reason instanceof CliError)) {
      await revert(previous, context);
      throw new Interruption(`Swarm is rolling back ${names.join(', ')}`);
    }
    if (signal.aborted || !(error instanceof CliError) || error.code === 'ENGINE_ABSENT') throw error;
    throw await afterRollback(error, names, progress, () => rollBack(previous, context));
  }
}

/** The spec before an update that a killed command has left running; undefined if there is none. */
function unfinishedUpdateFrom(
  { ID, Spec, PreviousSpec }: Service,
  state: SwarmState,
): ServiceSpec | undefined {
  const revision = PreviousSpec && revisionOf(PreviousSpec.TaskTemplate);
  const isRollback = Spec.UpdateConfig?.FailureAction === 'continue';
  if (isRollback || revision === revisionOf(Spec.TaskTemplate)) return undefined;
  const active = state.hosts.filter((host) => host.state === 'ready').map(({ id }) => id);
  const serving = presentTasks(state).filter(
    (task) =>
      task.ServiceID === ID &&
      isWanted(task) &&
      task.Status.State === 'running' &&
      active.includes(task.NodeID ?? ''),
  );
  return serving.some((task) => revisionOf(task.Spec) === revision) ? PreviousSpec : undefined;
}

/**
 * An unfinished update must not be written again: Swarm would stop each old task whose successor exists, ready or not.
 *
 * @throws CliError `NOT_READY` if the spec has that update's tasks, but another number or placement
 */
function needsWrite(spec: ServiceSpec, current: ServiceSpec, isUpdating: boolean): boolean {
  if (revisionOf(spec.TaskTemplate) !== revisionOf(current.TaskTemplate)) return true;
  const shape = ({ Mode, TaskTemplate }: ServiceSpec) => [Mode, TaskTemplate.Placement?.Constraints];
  if (isDeepStrictEqual(shape(spec), shape(current))) return false;
  if (!isUpdating) return true;
  throw new CliError('NOT_READY', `Swarm is still updating ${spec.Name} for an interrupted command`, {
    advice: msg`Run that command again, or ${suggest('rollback')}.`,
  });
}

async function rollBack(specs: readonly ServiceSpec[], context: SwarmContext): Promise<void> {
  const before = await context.engine.state();
  await revert(specs, context);
  await untilConverged(specs, before, context);
}

/** Unlike a request for Swarm's own rollback, this also works if that has already begun. */
async function revert(specs: readonly ServiceSpec[], { engine }: SwarmContext): Promise<void> {
  for (const spec of specs) {
    const { RollbackConfig: UpdateConfig } = spec;
    await engine.api.updateService({ ...spec, ...(UpdateConfig && { UpdateConfig }) });
  }
}
