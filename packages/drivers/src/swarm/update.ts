/** Changes Swarm services, and reverts them if that fails. */

import { isDeepStrictEqual } from 'node:util';
import {
  all,
  CliError,
  call,
  clusterContainers,
  type FoundContainer,
  Interruption,
  isLive,
  keepLogs,
  msg,
  type Operation,
  runSteps,
  type Step,
  type StepContext,
  suggest,
  variablesOf,
} from '@rollcall/deploy';
import type { SwarmContext } from './context.ts';
import { convergenceOf } from './convergence.ts';
import type { SwarmState } from './engine/api.ts';
import type { Service, ServiceSpec } from './engine/objects.ts';
import {
  asContainer,
  IMAGE_LABEL,
  isWanted,
  labelOf,
  nodeName,
  presentTasks,
  revisionOf,
  stateOf,
} from './engine/tasks.ts';
import { isActive } from './model.ts';
import { findService, nodeSpec } from './services.ts';
import { untilConverged } from './wait.ts';

/**
 * Plans one write of each spec. Its inverse is a write of the previous spec, which Ctrl-C also causes, because Swarm
 * would otherwise finish an update that nobody watches. A new service stays, as a new container does on one host.
 *
 * @param before the state from which the specs were derived
 * @param verify waits for the change, and throws if it is bad
 * @throws CliError `NOT_READY`
 */
export function serviceUpdate(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  verify: Operation,
  context: SwarmContext,
): Step {
  const { api } = context.engine;
  const previous: ServiceSpec[] = [];
  const writes = specs.flatMap((spec) => {
    const current = before.services.find(({ Spec }) => Spec.Name === spec.Name);
    if (!current) return call('create service', () => api.createService(spec));
    const origin = unfinishedUpdateFrom(current, before);
    const isWritten = needsWrite(spec, current.Spec, origin !== undefined);
    if (origin || isWritten) previous.push(origin ?? current.Spec);
    return isWritten
      ? call('update service', async (step) =>
          api.updateService(await withBootCheck(spec, current.Spec, step)),
        )
      : [];
  });
  const step = {
    operations: [...writes, verify],
    always: [call('keep logs', () => keepTaskLogs(before, context))],
  };
  if (previous.length === 0) return step;
  const subject = previous.map(({ Name }) => Name).join(', ');
  const inverse = call('revert services', async () => {
    const failed = await context.engine.state();
    await revert(previous, context);
    if (context.signal.aborted) throw new Interruption(`Swarm is rolling back ${subject}`);
    await untilConverged(previous, failed, context);
  });
  const outcome = `${subject} ${previous.length === 1 ? 'was' : 'were'} rolled back.`;
  return { ...step, rollback: { operations: [inverse], subject, outcome }, onInterrupt: [inverse] };
}

/** A template that keeps its revision must stay as it is, or Swarm would replace its tasks. */
async function withBootCheck(
  next: ServiceSpec,
  current: ServiceSpec,
  { watch }: StepContext,
): Promise<ServiceSpec> {
  const [{ TaskTemplate: template }, spec] = [next, nodeSpec(next)];
  if (!spec || revisionOf(template) === revisionOf(current.TaskTemplate)) return next;
  const added = await watch.responses?.bootCheck({ spec, imageId: labelOf(template, IMAGE_LABEL) ?? '' });
  if (!added) return next;
  const Env = Object.entries({ ...variablesOf(template.ContainerSpec), ...added }).map((pair) =>
    pair.join('='),
  );
  return { ...next, TaskTemplate: { ...template, ContainerSpec: { ...template.ContainerSpec, Env } } };
}

/**
 * Has Swarm change the tasks of services. Swarm only notices a task that exits, so new nodes are judged as on one host.
 *
 * @throws CliError the fault of the new nodes, after a rollback
 */
export async function updateNodes(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  context: SwarmContext,
): Promise<void> {
  if (specs.length === 0) return;
  const { containers } = await context.read();
  const replaced = specs.map((spec) => replacedNodes(spec, before, containers));
  const serving = before.tasks.filter(({ Status }) => Status.State === 'running').map(nodeName);
  // The old nodes may be gone by the time that a probe of a new one fails.
  const probe = call('probe old nodes', ({ watch }) =>
    all(replaced, async (nodes) => await watch.responses?.probeBeforeStop(nodes, nodes)),
  );
  const verify = call('verify tasks', async ({ watch, watchMs }) => {
    await untilConverged(specs, before, context, async (tasks) => {
      const nodes = tasks
        .map(nodeName)
        .filter((node) => !serving.includes(node) && !watch.verified.includes(node));
      if (nodes.length > 0 || watch.responses) await watch.verify(nodes, { forMs: 0, keepsProgress: true });
    });
    if (watch.responses) await watch.verify([], { forMs: watchMs });
  });
  const holds = specs.flatMap((spec) =>
    spec.UpdateConfig?.Order === 'stop-first' && convergenceOf(spec, before).stale.length > 0
      ? (nodeSpec(spec)?.service ?? [])
      : [],
  );
  const update = serviceUpdate(specs, before, verify, context);
  await runSteps(
    [{ ...update, operations: [probe, ...update.operations], baseline: replaced.flat(), holds }],
    context,
  );
  const remaining = (await context.read()).containers;
  const removed = containers.filter((each) => isLive(each) && !remaining.some(({ id }) => id === each.id));
  for (const { node, host } of removed) context.progress.done(node, `drained and removed from ${host}`);
}

export async function scaleService(service: string, Replicas: number, context: SwarmContext): Promise<void> {
  const before = await context.engine.state();
  const current = findService(before, context.name, service)?.Spec;
  if (!current) return;
  const spec = { ...current, Mode: { Replicated: { Replicas } } };
  if (!isDeepStrictEqual(spec.Mode, current.Mode)) await context.engine.api.updateService(spec);
  await untilConverged([spec], before, context);
  const nodes = convergenceOf(spec, await context.engine.state()).fresh.map(nodeName);
  if (nodes.length > 0) await runSteps([{ operations: [{ do: 'await', nodes }] }], context);
}

/** The running nodes that have another template. */
function replacedNodes(
  spec: ServiceSpec,
  state: SwarmState,
  containers: readonly FoundContainer[],
): FoundContainer[] {
  const revision = revisionOf(spec.TaskTemplate);
  const outdated = convergenceOf(spec, state).stale.filter(({ Spec }) => revisionOf(Spec) !== revision);
  return containers.filter((each) => isLive(each) && outdated.some(({ ID }) => ID === each.id));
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

/** Keeps the logs of the tasks that have stopped since `before`. */
async function keepTaskLogs(before: SwarmState, context: SwarmContext): Promise<void> {
  const { name, engine, signal } = context;
  if (signal.aborted) return;
  const stopped = ({ tasks }: SwarmState) => tasks.filter((task) => stateOf(task) === 'exited');
  const known = new Set(stopped(before).map(({ ID }) => ID));
  const state = await engine.state();
  const up = state.hosts.filter(isActive).map(({ id }) => id);
  // Swarm deletes the tasks that a service no longer needs, with their logs.
  const containers = stopped(state)
    .filter(
      ({ ID, NodeID = '', DesiredState }) =>
        !known.has(ID) && up.includes(NodeID) && DesiredState !== 'remove',
    )
    .map((task) => asContainer(name, task, state));
  await keepLogs(context, clusterContainers(name, containers));
}

/** Unlike a request for Swarm's own rollback, this also works if that has already begun. */
async function revert(specs: readonly ServiceSpec[], { engine }: SwarmContext): Promise<void> {
  for (const spec of specs) {
    const { RollbackConfig: UpdateConfig } = spec;
    await engine.api.updateService({ ...spec, ...(UpdateConfig && { UpdateConfig }) });
  }
}
