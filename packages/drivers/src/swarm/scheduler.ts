/** Plans what Swarm runs. The specs of its services name images and secrets that earlier steps create. */

import { isDeepStrictEqual } from 'node:util';
import {
  announced,
  type Change,
  CliError,
  type Cluster,
  type DesiredApp,
  differences,
  type FoundContainer,
  isLive,
  msg,
  newestBalancer,
  type Scheduler,
  type Step,
  type Strategy,
  serviceNodes,
  suggest,
  type Workload,
} from '@rollcall/deploy';
import { otherChange } from '@rollcall/deploy/internal';
import { applyBalancers, balancerNames, replaceBalancers } from './balancers.ts';
import { configureSwarm, pruneSwarm, removeFromSwarm } from './cluster.ts';
import type { Act, SwarmContext } from './context.ts';
import { convergenceOf } from './convergence.ts';
import type { SwarmState } from './engine/api.ts';
import { revised } from './engine/task-template.ts';
import { planGatewayHosts } from './gateway/hosts.ts';
import { admitHosts, newHosts, planHostDrain, spreadNodes, unevenServices } from './hosts.ts';
import { HTTPS_SECRET, storeHttpsSecret } from './keys.ts';
import { isActive, type SwarmSettings, whyPinned } from './model.ts';
import { holdNames, swarmNameHolders } from './names.ts';
import { appService, BALANCERS, findService, nodeSpec, paced } from './services.ts';
import { scaleService, updateNodes } from './update.ts';
import { removeServices } from './wait.ts';

export interface SwarmObservation {
  readonly cluster: Pick<Cluster, 'name' | 'containers' | 'all'>;
  readonly state: SwarmState;
  /** Why a service stays on the manager; undefined for those that are spread over the hosts. */
  readonly pinned: ReadonlyMap<string, string | undefined>;
  /** Set for the deploy of an app file, which is the only command that adds hosts and evens out the nodes. */
  readonly settings: SwarmSettings | undefined;
  readonly owns: Scheduler['owns'];
}

export function swarmScheduler(desired: DesiredApp, observed: SwarmObservation, act: Act): Scheduler {
  const { cluster, state, pinned, settings, owns } = observed;
  const steps = (...args: Parameters<Act>): Step[] => [{ operations: [act(...args)] }];
  const takes = ({ role, service }: Workload) => role === 'backend' && pinned.get(service) === undefined;
  const balancer = changedBalancer(desired, cluster.containers);
  return {
    owns,
    takes,
    prepare() {
      if (desired.drainedHost) return [planHostDrain(desired.drainedHost, state, act)];
      if (!settings) return [];
      const additions = newHosts(state.hosts).map(({ name }) => otherChange('add', `the host ${name}`));
      return [
        ...steps('configure', (context) => configureSwarm(settings, context)),
        ...announced(additions, steps('admit hosts', admitHosts)),
        ...planGatewayHosts(cluster, state, act),
      ];
    },
    deliver: (changing) =>
      changing.length === 0 && !balancer
        ? []
        : steps('deliver images', async (context) => {
            const renewed = changing.filter(({ keepsOutdated }) => !keepsOutdated);
            await deliverImages([...(balancer ? [balancer.model] : []), ...renewed.filter(takes)], context);
            for (const { service } of renewed.filter((each) => pinned.get(each.service)))
              context.progress.note(`${service} runs only on the manager, because ${pinned.get(service)}`);
          }),
    balancers(naming) {
      const replace = (next: typeof balancer): Step[] => {
        if (!next) return [];
        const { change, spec, model } = next;
        const update = act('update balancers', async (context) =>
          applyBalancers({ spec, imageId: await context.imageOf(model) }, context),
        );
        return [{ changes: [change], operations: [update] }];
      };
      const isBackedUp = desired.workloads?.some(({ spec }) => spec.backup?.kind === 'certificates');
      const storing = isBackedUp ? steps('store HTTPS secret', storeHttpsSecret) : [];
      return [
        ...replace(balancer),
        ...storing,
        ...naming,
        ...replace(withoutAliases(desired, cluster.containers)),
      ];
    },
    nameHolders: swarmNameHolders(state),
    holdNames: (names) => act('hold names', (context) => holdNames(names, context)),
    releaseNames: (holders) =>
      act('release names', (context) =>
        removeServices(
          holders.map(({ id }) => id),
          context,
        ),
      ),
    update: (workloads) => steps('update services', (context) => updateWorkloads(workloads, context)),
    restart(tasks, strategy) {
      const services = wholeServices(tasks, cluster.containers);
      return steps('restart services', (context) => restartServices(services, strategy, context));
    },
    scale: (service, count) => act('scale service', (context) => scaleService(service, count, context)),
    remove(service) {
      const found = findService(state, cluster.name, service);
      return found ? steps('remove service', (context) => removeServices([found.Spec.Name], context)) : [];
    },
    settle() {
      if (!settings) return [];
      const uneven = unevenServices(state).map((spec) => nodeSpec(spec)?.service);
      const moves = (desired.workloads ?? [])
        .filter((each) => takes(each) && each.count > 0 && uneven.includes(each.service))
        .map(({ service }) => otherChange('spread', service, 'evenly over the hosts'));
      return [...announced(moves, steps('spread nodes', spreadNodes)), ...steps('prune', pruneSwarm)];
    },
    teardown: (keepsCertificates) => ({
      first: steps('remove services', (context) => removeFromSwarm(keepsCertificates, context)),
      // The ACME account and the local CA derive from the HTTPS secret.
      last: steps('remove keys', ({ engine }) =>
        engine.store.removeAllExcept(keepsCertificates ? [HTTPS_SECRET] : []),
      ),
    }),
  };
}

/** The balancers of all hosts have one spec. If it has the services' names, even a rollback may have to replace them. */
function changedBalancer(
  { balancers, workloads = [], whole }: DesiredApp,
  containers: readonly FoundContainer[],
) {
  const model = balancers?.[0] ?? (whole && newestBalancer(containers));
  if (!model) return undefined;
  const serviceNames = balancerNames(
    workloads.flatMap(({ spec }) => spec.serviceNames ?? []),
    workloads.filter(({ role }) => role === 'plain').map(({ spec }) => spec),
    containers,
  );
  if (!balancers && isDeepStrictEqual(serviceNames, model.spec.serviceNames)) return undefined;
  const spec = { ...model.spec, serviceNames };
  const found = containers.filter(({ role }) => role === 'balancer');
  // Only an upgrade changes their version of the image.
  const reasons = new Set(
    found.flatMap((old) => differences(old, { spec, imageId: (whole ? old : model).imageId })),
  );
  if (found.length > 0 && reasons.size === 0) return undefined;
  const action = found.length > 0 ? 'replace' : 'create';
  const change: Change = { kind: 'balancer', node: BALANCERS, action, reasons: [...reasons], spec };
  return { change, spec, model };
}

/** Balancers give up the services' names only when the holders have them, so that they resolve throughout. */
function withoutAliases(
  { balancers, holdsNames }: DesiredApp,
  containers: readonly FoundContainer[],
): ReturnType<typeof changedBalancer> {
  const current = newestBalancer(containers);
  if (!holdsNames || !current?.spec.serviceNames?.length) return undefined;
  const model = balancers?.[0] ?? current;
  const spec = { ...model.spec, serviceNames: [] };
  const reasons = ['name holders take over the names'];
  return { change: { kind: 'balancer', node: BALANCERS, action: 'replace', reasons, spec }, spec, model };
}

/** @throws CliError also `IMAGE_UNFIT` if an image that was pulled after the plan was made turns out to hold data */
async function deliverImages(
  wanted: readonly Parameters<SwarmContext['imageOf']>[0][],
  { engine, images, imageOf }: SwarmContext,
): Promise<void> {
  const deliveries = [];
  for (const each of wanted) {
    const [{ role, spec }, imageId] = [each, await imageOf(each)];
    const why = role === 'backend' && whyPinned(spec, await engine.imageVolumes(imageId));
    if (why) {
      throw new CliError('IMAGE_UNFIT', `${spec.service} cannot be spread over the hosts, because ${why}`, {
        advice: 'Run the same command again, which places it on the manager.',
      });
    }
    deliveries.push(await images.publish({ spec, imageId }));
  }
  await images.deliver(deliveries, (await engine.api.hosts()).filter(isActive));
}

async function updateWorkloads(workloads: readonly Workload[], context: SwarmContext): Promise<void> {
  const before = await context.engine.state();
  const specs = [];
  for (const each of workloads) {
    const spec = await appService(each, before, context);
    const { isDone, isSuperseded } = convergenceOf(spec, before);
    if (
      isSuperseded ||
      !isDone ||
      !isDeepStrictEqual(spec.Mode, findService(before, context.name, each.service)?.Spec.Mode)
    )
      specs.push(spec);
  }
  await updateNodes(specs, before, context);
}

/**
 * Swarm can only replace all tasks of a service. Naming one balancer restarts all of them.
 *
 * @throws CliError `USAGE` for a part of a service
 */
function wholeServices(tasks: readonly FoundContainer[], containers: readonly FoundContainer[]): string[] {
  const services = [...new Set(tasks.map(({ service = BALANCERS }) => service))];
  const partial = services.find((service) =>
    serviceNodes(containers, service).some((each) => isLive(each) && !tasks.some(({ id }) => id === each.id)),
  );
  if (partial === undefined) return services;
  throw new CliError('USAGE', `Swarm cannot restart a single node of ${partial}`, {
    advice: msg`Run ${suggest(`restart ${partial}`)}.`,
  });
}

async function restartServices(
  services: readonly string[],
  strategy: Strategy,
  context: SwarmContext,
): Promise<void> {
  const before = await context.engine.state();
  const specs = services.flatMap((service) => {
    const spec = findService(before, context.name, service)?.Spec;
    return spec ? [{ ...spec, TaskTemplate: revised(spec.TaskTemplate) }] : [];
  });
  for (const spec of specs.filter(({ Mode }) => Mode.Global)) await replaceBalancers(spec, before, context);
  const apps = specs
    .filter(({ Mode }) => Mode.Replicated)
    .map((spec) => paced(spec, strategy, context.watchMs));
  await updateNodes(apps, await context.engine.state(), context);
}
