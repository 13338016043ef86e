/** Decides on which hosts a gateway runs. */
import {
  announced,
  CLUSTER_LABEL,
  CliError,
  type Cluster,
  type DesiredApp,
  type FoundGateway,
  type GatewaySite,
  gatewayFor,
  gatewaysOf,
  otherChange,
  type Step,
} from '@rollcall/deploy';
import type { Act, ServiceContext } from '../context.ts';
import { SwarmApi, type SwarmState } from '../engine/api.ts';
import { SwarmEngine } from '../engine/swarm-engine.ts';
import { presentTasks } from '../engine/tasks.ts';
import { catchUp, newHosts } from '../hosts.ts';
import { isActive, MANAGER_LABEL, memberLabel } from '../model.ts';
import { untilConverged } from '../wait.ts';
import { gatewayCluster } from './services.ts';

/** Returns a context that sees the services and hosts of a gateway. Images still travel as the app's file specifies. */
export function gatewayContext(site: GatewaySite, context: ServiceContext): ServiceContext {
  const { engine, progress } = context;
  const name = gatewayCluster(site);
  return { ...context, name, engine: new SwarmEngine(engine, name, engine.managerId, progress) };
}

/** A deploy of any of a gateway's apps brings it to the new hosts. */
export function planGatewayHosts(
  cluster: Pick<Cluster, 'name' | 'all'>,
  { hosts }: SwarmState,
  act: Act,
): Step[] {
  return gatewaysOf(cluster).flatMap((gateway) => {
    const changes = hosts
      .filter(({ state, clusters }) => state === 'ready' && !clusters.includes(gatewayCluster(gateway.site)))
      .map(({ name }) => otherChange('start', 'gateway', `on the host ${name}`));
    const admit = act('admit hosts', (context) => context.lockServer(() => admitToGateway(gateway, context)));
    return changes.length > 0 ? announced(changes, [{ operations: [admit] }]) : [];
  });
}

/** Runs a gateway on all hosts of the app that is being changed. */
export async function admitToGateway({ site, links }: FoundGateway, app: ServiceContext): Promise<void> {
  const context = gatewayContext(site, app);
  const { name, engine, progress } = context;
  const before = await engine.state();
  const added = newHosts(before.hosts).filter(({ clusters }) => clusters.includes(app.name));
  // A member may have been paused during an upgrade.
  await catchUp([...before.hosts.filter(isActive), ...added], before, context);
  if (added.length === 0) return;
  for (const host of added) await engine.api.labelHost(host, memberLabel(name), true);
  await untilConverged(
    before.services.map(({ Spec }) => Spec),
    before,
    context,
  );
  const apps = links.length > 0 ? links.map((link) => link.app) : [site.owner];
  for (const host of before.hosts) {
    const absent = apps.filter((each) => !host.clusters.includes(each));
    if (added.includes(host) && absent.length > 0)
      progress.warn(
        `the host ${host.name} does not serve ${absent.join(', ')} yet. Deploy each app before you send clients there.`,
      );
    if (host.state === 'down' && !host.isMember && absent.length < apps.length)
      progress.warn(
        `the host ${host.name} lacks the gateway. When it returns, it refuses connections until the next deploy.`,
      );
  }
}

/** @throws CliError `SWARM_UNFIT` if an app cannot share its ports safely */
export async function requireFitForGateway(
  { balancers }: DesiredApp,
  cluster: Cluster,
  engine: SwarmEngine,
): Promise<void> {
  const published = balancers?.[0]?.spec.published;
  const gateway = published && gatewayFor(published, cluster);
  if (!gateway) return;
  await requireSameManager(gateway.site, engine);
  if (gateway.servers.length === 0) await requireNoPausedHost(gateway.site, engine);
}

/** The lock that protects the table of host names is a container on one manager. */
async function requireSameManager(site: GatewaySite, engine: SwarmEngine): Promise<void> {
  const { neighbors, hosts } = await engine.lastState();
  const [stored] = neighbors
    .filter(({ Spec }) => Spec.Labels[CLUSTER_LABEL] === gatewayCluster(site))
    .flatMap(({ Spec }) => Spec.Labels[MANAGER_LABEL] ?? []);
  const manager = stored ?? (await engine.network(site.owner))?.labels[MANAGER_LABEL] ?? engine.managerId;
  if (manager === engine.managerId) return;
  const name = hosts.find(({ id }) => id === manager)?.name ?? manager;
  throw new CliError(
    'SWARM_UNFIT',
    `the apps on port ${site.port} are deployed through the manager ${name}`,
    {
      advice: 'Set x-rollcall.host to that manager, or choose other ports.',
    },
  );
}

/** A paused host still serves the first app. It would lose its port holders, and get no gateway. */
async function requireNoPausedHost({ owner }: GatewaySite, { docker, host }: SwarmEngine): Promise<void> {
  const state = await new SwarmApi(docker, host, owner).read();
  const busy = presentTasks(state).map(({ NodeID }) => NodeID);
  const paused = state.hosts.find((each) => each.state === 'unavailable' && busy.includes(each.id));
  if (!paused) return;
  throw new CliError(
    'SWARM_UNFIT',
    `the host ${paused.name} serves "${owner}", but accepts no task for the gateway`,
    {
      advice: `Run \`docker node update --availability active ${paused.name}\`.`,
    },
  );
}
