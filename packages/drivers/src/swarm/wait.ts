import { CheckPace, CliError, clusterContainers, logExcerpt, poll, specInLabels } from '@rollcall/deploy';
import { readyTimeoutFor } from '@rollcall/deploy/internal';
import { isPortTaken } from '../docker/engine-error.ts';
import type { ServiceContext } from './context.ts';
import { convergenceOf } from './convergence.ts';
import type { SwarmState } from './engine/api.ts';
import type { ServiceSpec, Task } from './engine/objects.ts';
import {
  asContainer,
  IMAGE_LABEL,
  labelOf,
  nodeName,
  PREFIX_LABEL,
  presentTasks,
  stateOf,
  TITLE_LABEL,
  taskStatus,
} from './engine/tasks.ts';

const POLL_MS = 200;
/** In addition to the tasks' stop timeout. It covers the time that Swarm takes to notice a host that is down. */
const REMOVAL_TIMEOUT_MS = 120_000;

/**
 * Waits until Swarm runs exactly the tasks of these specs.
 *
 * @param before the state before the change, whose failed tasks do not count
 * @param check is called in each round with the running tasks that match their spec
 * @throws CliError `NODE_DOWN`, `NOT_READY`, `PORT_TAKEN`
 */
export async function untilConverged(
  specs: readonly ServiceSpec[],
  before: SwarmState,
  context: ServiceContext,
  check?: (tasks: readonly Task[]) => Promise<void>,
): Promise<void> {
  const { engine, progress, clock, watchMs } = context;
  const templates = specs.flatMap(({ TaskTemplate }) => {
    const imageId = labelOf(TaskTemplate, IMAGE_LABEL);
    return imageId ? [{ imageId, spec: specInLabels(TaskTemplate.ContainerSpec.Labels ?? {}) }] : [];
  });
  const readyTimeoutMs = await readyTimeoutFor(templates, context);
  const known = new Set(before.tasks.filter((task) => stateOf(task) === 'exited').map(({ ID }) => ID));
  const stopMs = stopTimeoutMs(specs);
  let last = { summary: '', at: clock.now() };
  const pace = new CheckPace();
  await poll(context, { everyMs: (checkMs) => pace.pauseMs(checkMs) }, async () => {
    const startedAt = clock.now();
    const state = await engine.state();
    const all = specs.map((spec) => ({ spec, ...convergenceOf(spec, state) }));
    const failed = all.flatMap((each) => each.failed).find(({ ID }) => !known.has(ID));
    if (failed) throw await failure(failed, state, context);
    const superseded = all.find(({ isSuperseded }) => isSuperseded);
    if (superseded)
      throw new CliError('NODE_DOWN', `another program has changed the service ${superseded.spec.Name}`);
    const fresh = all.flatMap((each) => each.fresh);
    context.turn?.report(fresh.some(({ Status }) => Status.State === 'starting'));
    const staying = all.flatMap((each) => (each.hasSurplus ? [] : each.fresh));
    await check?.(staying.filter((task) => stateOf(task) === 'running'));
    const pending = all.filter(({ isDone }) => !isDone);
    if (pending.length === 0) return true;

    const stale = all.flatMap((each) => each.stale);
    const summary = [...fresh, ...stale]
      .map((task) => `${task.ID} ${task.Status.State}`)
      .sort()
      .join();
    if (summary !== last.summary) last = { summary, at: clock.now() };
    const names = pending.map(({ spec }) => spec.Name).join(', ');
    const isStopping = stale.some(({ DesiredState }) => DesiredState !== 'running');
    // The state is from before the check, which may have taken a while.
    if (startedAt - last.at > readyTimeoutMs + watchMs + (isStopping ? stopMs : 0)) {
      const late = [...fresh.filter(({ Status }) => Status.State !== 'running'), ...stale];
      throw new CliError('NOT_READY', `Swarm did not finish updating ${names}`, {
        advice: late.map((task) => `${taskTitle(task, state)}: ${taskStatus(task)}`),
      });
    }
    progress.waiting(`Swarm to update ${names}`);
    return false;
  });
  progress.end();
}

/**
 * Removes services, and waits until their tasks have stopped.
 *
 * @throws CliError `HOST_UNREACHABLE` if a host does not stop them
 */
export async function removeServices(names: readonly string[], context: ServiceContext): Promise<void> {
  if (names.length === 0) return;
  const { engine, progress } = context;
  const before = await engine.state();
  const services = before.services.filter(({ Spec }) => names.includes(Spec.Name));
  const tasksIn = (state: SwarmState) =>
    presentTasks(state).filter(({ ServiceID }) => services.some(({ ID }) => ID === ServiceID));
  for (const { Spec } of services) await engine.api.removeService(Spec.Name);
  const timeoutMs = stopTimeoutMs(services.map(({ Spec }) => Spec)) + REMOVAL_TIMEOUT_MS;
  let left: string[] = [];
  await poll(context, { everyMs: POLL_MS, timeoutMs }, async () => {
    const state = await engine.state();
    left = tasksIn(state).map((task) => taskTitle(task, state));
    if (left.length > 0) progress.waiting(`${names.join(', ')} to stop`);
    return left.length === 0;
  });
  if (left.length > 0) {
    throw new CliError('HOST_UNREACHABLE', `Swarm did not stop ${left.join(', ')}`, {
      advice: 'Check Docker there, then run the same command again to resume.',
    });
  }
  for (const task of tasksIn(before).filter(isNode)) progress.done(nodeName(task), 'stopped and removed');
}

/** Swarm's default for `StopGracePeriod`. */
const DEFAULT_GRACE_NS = 10e9;

function stopTimeoutMs(specs: readonly ServiceSpec[]): number {
  return Math.max(
    0,
    ...specs.map(
      ({ TaskTemplate }) => (TaskTemplate.ContainerSpec.StopGracePeriod ?? DEFAULT_GRACE_NS) / 1e6,
    ),
  );
}

const isNode = ({ Spec }: Task) => labelOf(Spec, PREFIX_LABEL) !== undefined;

function taskTitle(task: Task, { hosts }: SwarmState): string {
  const other = labelOf(task.Spec, TITLE_LABEL) ?? 'a port or name holder';
  const host = hosts.find(({ id }) => id === task.NodeID);
  return `${isNode(task) ? nodeName(task) : other}${host ? ` on ${host.name}` : ''}`;
}

async function failure(task: Task, state: SwarmState, { name, engine }: ServiceContext): Promise<CliError> {
  const message = `${taskTitle(task, state)} has failed: ${task.Status.Err}`;
  if (isPortTaken(task.Status.Err ?? '')) {
    return new CliError('PORT_TAKEN', message, {
      advice: 'Free the port on that host, or set another under x-rollcall.',
    });
  }
  const [container] = clusterContainers(name, [asContainer(name, task, state)]);
  const hasLog = container && task.Status.State === 'failed';
  return new CliError('NODE_DOWN', message, { advice: hasLog ? await logExcerpt(container, engine) : [] });
}
