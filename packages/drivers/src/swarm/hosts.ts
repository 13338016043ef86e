/** Adds hosts to a cluster, drains them, and spreads the nodes over them. */

import { isDeepStrictEqual } from 'node:util';
import {
  CliError,
  call,
  type DesiredApp,
  didYouMean,
  msg,
  runSteps,
  type Step,
  servingNodes,
  suggest,
} from '@rollcall/deploy';
import { requireLinks, untilBalancersReady } from './balancers.ts';
import type { Act, ServiceContext, SwarmContext } from './context.ts';
import { convergenceOf } from './convergence.ts';
import type { SwarmState } from './engine/api.ts';
import type { Service, ServiceSpec, Task } from './engine/objects.ts';
import { excludedHosts, misplacedTasks } from './engine/placement.ts';
import { IMAGE_LABEL, labelOf, stateOf } from './engine/tasks.ts';
import { drainedLabel, isActive, isShippedName, memberLabel, type SwarmHost } from './model.ts';
import { nodeSpec, paced, placed } from './services.ts';
import { updateNodes } from './update.ts';
import { untilConverged } from './wait.ts';

export function newHosts(hosts: readonly SwarmHost[]): SwarmHost[] {
  return hosts.filter(({ state, isMember }) => state === 'ready' && !isMember);
}

/**
 * Gives every host the images that the services run, and then lets Swarm use the new hosts. Before that, a task there
 * would fail for lack of its image.
 *
 * @throws CliError `HOST_UNREACHABLE`, `IMAGE_ABSENT`, `SWARM_UNFIT`
 */
export async function admitHosts(context: SwarmContext): Promise<void> {
  const { name, engine, progress } = context;
  const before = await engine.state();
  const added = newHosts(before.hosts);
  requireSameArchitecture(
    added,
    before.hosts.find(({ id }) => id === engine.managerId),
  );
  await catchUp(
    before.hosts.filter(({ state }) => state === 'ready'),
    before,
    context,
  );
  if (added.length === 0) return await requireLinks(context);
  const global = before.services.map(({ Spec }) => Spec).filter(({ Mode }) => Mode.Global);
  const serving = await servingNodes(context);
  const verify = call('verify balancers', async () => {
    await untilConverged(global, before, context);
    await untilBalancersReady(serving, context);
  });
  const label = (isSet: boolean) =>
    added.map((host) => call('label host', () => engine.api.labelHost(host, memberLabel(name), isSet)));
  // Otherwise its balancer would respond with errors, and Swarm would place nodes there.
  const rollback = { operations: label(false), outcome: 'No host was added.' };
  await runSteps([{ operations: [...label(true), verify], rollback }], context);
  progress.note(`added ${added.map((host) => host.name).join(', ')} to the cluster`);
}

/** Gives hosts the images of the services, if they are new or may have missed a deploy. */
export async function catchUp(
  hosts: readonly SwarmHost[],
  state: SwarmState,
  { engine, images }: ServiceContext,
): Promise<void> {
  for (const { Spec } of state.services.filter((each) => !each.Spec.Mode.GlobalJob)) {
    const { Image: name } = Spec.TaskTemplate.ContainerSpec;
    const running = convergenceOf(Spec, state).fresh.filter((task) => stateOf(task) === 'running');
    const hasImage = ({ id, isMember }: SwarmHost) =>
      Spec.Mode.Global
        ? running.some(({ NodeID }) => NodeID === id)
        : isMember && !excludedHosts(Spec).includes(id);
    if (isShippedName(name) && (await engine.imageId(name)) === undefined) {
      // A prune may only have taken the name. An image that is gone must not block the deploy that replaces it.
      const id = labelOf(Spec.TaskTemplate, IMAGE_LABEL);
      if (!id || !(await engine.imageId(id))) continue;
      await engine.tagImage(id, name);
    }
    await images.deliver(
      [{ name, title: `the image of ${Spec.Name}` }],
      hosts.filter((host) => !hasImage(host)),
    );
  }
}

function requireSameArchitecture(hosts: readonly SwarmHost[], manager: SwarmHost | undefined): void {
  const other = hosts.find(({ architecture }) => architecture !== manager?.architecture);
  if (!other) return;
  const problem = `the host ${other.name} is ${other.architecture}, but the images are built for ${manager?.architecture}`;
  throw new CliError('SWARM_UNFIT', problem, {
    advice: `To leave it out, run \`docker node update --availability pause ${other.name}\`.`,
  });
}

/**
 * Moves the nodes of a host to the others, or lets it have nodes again. Its balancer keeps running.
 *
 * @throws CliError `HOST_UNKNOWN`, `HOST_UNREACHABLE`, `USAGE`
 */
export function planHostDrain(
  { name, isDrained }: NonNullable<DesiredApp['drainedHost']>,
  state: SwarmState,
  act: Act,
): Step {
  const host = findHost(name, state.hosts);
  const others = state.hosts.filter((each) => each !== host && isActive(each) && !each.isDrained);
  const stranded = appServices(state).find(({ Spec }) =>
    others.every(({ id }) => excludedHosts(Spec).includes(id)),
  );
  if (isDrained && stranded) {
    throw new CliError('USAGE', `no other host can run the nodes of ${nodeSpec(stranded.Spec)?.service}`, {
      advice: msg`Check the hosts with ${suggest('ps')}.`,
    });
  }
  if (!isDrained && host.state !== 'ready') {
    throw new CliError('HOST_UNREACHABLE', `the host ${host.name} is ${host.state}`, {
      advice: msg`Run this command again when ${suggest('ps')} shows it as drained.`,
    });
  }
  const label = (isSet: boolean) =>
    host.isDrained === isDrained
      ? []
      : [
          act('label host', ({ engine, name: cluster }) =>
            engine.api.labelHost(host, drainedLabel(cluster), isSet),
          ),
        ];
  return {
    changes: [
      {
        kind: 'other',
        action: isDrained ? 'drain' : 'undrain',
        subject: `the host ${host.name}`,
        details: [],
      },
    ],
    operations: [
      ...(isDrained ? [] : [act('deliver images', (context) => catchUp([host], state, context))]),
      // This comes first, because Swarm stops the misplaced tasks of a host whenever its labels change.
      ...label(isDrained),
      act('spread nodes', spreadNodes),
    ],
    // Otherwise every later deploy would try the same.
    rollback: {
      operations: label(host.isDrained),
      outcome: `${host.name} is ${host.isDrained ? 'still' : 'not'} drained.`,
    },
  };
}

/** A host that has left and joined again is listed twice. */
function findHost(name: string, hosts: readonly SwarmHost[]): SwarmHost {
  const members = hosts.filter(({ isMember }) => isMember);
  const named = members.filter((host) => host.name.toLowerCase() === name.toLowerCase());
  const found = named.find(({ state }) => state !== 'down') ?? named[0];
  if (found) return found;
  const names = members.map((host) => host.name);
  throw new CliError('HOST_UNKNOWN', `the cluster has no host "${name}"${didYouMean(name, names)}`, {
    advice: `Hosts: ${names.join(', ')}.`,
  });
}

/**
 * Applies the hosts' states to the services, and evens out their nodes, which Swarm never does by itself. It adds tasks
 * on the emptiest hosts and removes them from the fullest, so scaling up and down again moves only those that must move.
 */
export async function spreadNodes(given: SwarmContext): Promise<void> {
  const context = { ...given, watchMs: 0 };
  const { engine } = context;
  const state = await engine.state();
  const moved = appServices(state).flatMap((service) => {
    const spec = placed(service.Spec, service, state, context);
    const isSame = isDeepStrictEqual(excludedHosts(spec), excludedHosts(service.Spec));
    // An interrupted drain has left tasks on an excluded host.
    const isLeft = convergenceOf(spec, state).stale.some(({ NodeID = '' }) =>
      excludedHosts(spec).includes(NodeID),
    );
    return isSame && !isLeft ? [] : [paced(spec, {}, 0)];
  });
  await updateNodes(moved, state, context);

  const now = await engine.state();
  const uneven = appServices(now).flatMap(({ Spec }) => {
    const extra = extraTasks(Spec, now);
    const Replicas = (Spec.Mode.Replicated?.Replicas ?? 0) + extra;
    return extra > 0 ? [{ regular: Spec, enlarged: { ...Spec, Mode: { Replicated: { Replicas } } } }] : [];
  });
  if (uneven.length === 0) return;
  await updateNodes(
    uneven.map(({ enlarged }) => enlarged),
    now,
    context,
  );
  // The lock is lost, so another command is changing the services.
  if (context.signal.reason instanceof CliError) throw context.signal.reason;
  // An interruption reverts what `updateNodes` has written, which would bring the extra tasks back.
  for (const { regular } of uneven) await engine.api.updateService(regular);
  await updateNodes(
    uneven.map(({ regular }) => regular),
    await engine.state(),
    context,
  );
}

/** The services whose nodes `spreadNodes` moves once every host is admitted and has the images. */
export function unevenServices(state: SwarmState): ServiceSpec[] {
  const ready = state.hosts.filter((host) => host.state === 'ready');
  return appServices(state)
    .map(({ Spec }) => Spec)
    .filter((spec) => {
      const { fresh, stale, isDone } = convergenceOf(spec, state);
      const countOn = taskCounter([...fresh, ...stale]);
      if (ready.some((host) => host.isDrained && countOn(host) > 0)) return true;
      return isDone && misplacedTasks(ready.filter(({ isDrained }) => !isDrained).map(countOn)) > 0;
    });
}

function extraTasks(spec: ServiceSpec, state: SwarmState): number {
  const { fresh, isDone } = convergenceOf(spec, state);
  if (!isDone) return 0;
  const eligible = state.hosts.filter((host) => isActive(host) && !excludedHosts(spec).includes(host.id));
  return misplacedTasks(eligible.map(taskCounter(fresh)));
}

function taskCounter(tasks: readonly Task[]): (host: SwarmHost) => number {
  return ({ id }) => tasks.filter(({ NodeID }) => NodeID === id).length;
}

function appServices({ services }: SwarmState): Service[] {
  return services.filter(({ Spec }) => Spec.Mode.Replicated);
}
