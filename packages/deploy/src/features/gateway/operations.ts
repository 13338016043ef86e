/** The operations that change a gateway. Each observes it again under the server's lock, since other apps change it too. */

import { runtimeOf } from '../../execute/gateway/containers.ts';
import { withTable } from '../../execute/gateway/read.ts';
import { ownRuntime } from '../../execute/gateway/runtime.ts';
import { ensureHelper, portHolder } from '../../execute/helpers.ts';
import type { StepContext } from '../../execute/step-context.ts';
import { type DesiredContainer, portsOf } from '../../model/container.ts';
import {
  type FoundGateway,
  findGateways,
  gatewaysOf,
  gatewayVersion,
  lendsPorts,
} from '../../model/gateway.ts';
import { LOCK_LABEL, lockName } from '../../model/labels.ts';
import { portHolders } from '../../model/port-holders.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { exclusively } from '../../state/context.ts';
import { withoutApp } from '../../state/gateway/ownership.ts';
import type { GatewayState, SharedPorts } from '../../state/gateway/sharing.ts';
import { allHolders, firstBalancer, gatewayFor, imageConfigOf, neighbor } from '../../state/gateway/site.ts';
import { EMPTY_TABLE, type HostTable, hasApp, tablePorts, tableText } from '../../state/gateway/table.ts';
import { all } from '../../support/async.ts';
import { decideTables, needsGateway } from './decide.ts';
import { observeSharing } from './observe.ts';

/** Whether a command is changing another app, and so may be about to take a port or to bring a gateway. */
function hasCompany({ name, all }: Cluster): boolean {
  return all.some((each) => LOCK_LABEL in each.labels && each.name !== lockName(name));
}

/** Enters an app into the table, and starts whatever is missing of the gateway. */
export async function updateGateway(
  phase: 'during' | 'after',
  requested: DesiredApp,
  context: StepContext,
): Promise<void> {
  const cluster = await context.read();
  const balancer = firstBalancer(cluster, requested);
  const published = balancer?.spec.published;
  if (!published || !(gatewayFor(published, cluster) || hasCompany(cluster))) return;
  const model = { ...balancer, imageId: await context.imageOf(balancer) };
  const desired = requested.balancers ? { ...requested, balancers: [model] } : requested;
  await exclusively(context, async (locked) => {
    const { shared } = await observeSharing(desired, locked);
    if (!shared) return phase === 'during' && (await reservePorts(model, locked));
    const table = decideTables(shared, desired)[phase];
    if (needsGateway(table, shared.gateway)) return await serve(table, shared, model, locked);
    return await dissolve(shared.gateway, locked);
  });
}

/** Of two apps that arrive on an empty server at once, the second then finds the holders of the first. */
async function reservePorts(model: DesiredContainer, context: DeployContext): Promise<void> {
  const { published } = model.spec;
  if (!published || ownRuntime(context.engine) || portHolders(context.name, context.all).length > 0) return;
  if (gatewayVersion((await imageConfigOf(model, context))?.labels ?? {}) === 0) return;
  const { bind: address, http, https = [] } = published;
  await all([http, https].flat(), (port) =>
    ensureHelper(portHolder({ address, port }, model), undefined, context),
  );
}

/** The table comes last, because it takes the ports from the owner's balancers. */
async function serve(
  table: HostTable,
  { gateway, ownerEntry, isUpgrade }: SharedPorts,
  model: DesiredContainer,
  context: DeployContext,
): Promise<void> {
  const runtime = runtimeOf(context);
  const { site, servers } = gateway;
  for (const app of [context.name, ownerEntry?.name ?? []].flat())
    await runtime.openLink(gateway, app, model, context);
  for (const port of tablePorts(table, site)) await runtime.openPort(gateway, port, model, context);
  await runtime.openGateway(gateway, model, isUpgrade, context);
  await applyTable(table, gateway, context);
  if (servers.length === 0 || isUpgrade) context.progress.done('gateway', isUpgrade ? 'upgraded' : 'started');
}

async function applyTable(table: HostTable, gateway: GatewayState, context: DeployContext): Promise<void> {
  const runtime = runtimeOf(context);
  // This also stops a command that has lost the lock.
  context.signal.throwIfAborted();
  await runtime.applyTable(gateway, tableText(table, gateway.site), context);
  for (const app of linkedApps(gateway))
    if (!hasApp(table, app)) await runtime.closeLink(gateway, app, context);
}

/** The links go last, because the next command finds an interrupted removal by them. */
async function dissolve(gateway: GatewayState, context: DeployContext): Promise<void> {
  const runtime = runtimeOf(context);
  const { site, table } = gateway;
  context.signal.throwIfAborted();
  if (table.apps.length > 0) await runtime.applyTable(gateway, tableText(EMPTY_TABLE, site), context);
  await runtime.closeGateway(gateway, context);
  const used = neighbor(site.owner, context).containers.flatMap(({ spec }) =>
    spec?.published ? portsOf(spec.published) : [],
  );
  const unused = allHolders(context.all).filter(
    ({ owner, port }) => owner === site.owner && !used.includes(port),
  );
  await runtime.closePorts(gateway, unused, context);
  const others = linkedApps(gateway).filter((app) => app !== context.name);
  for (const app of [...others, context.name]) await runtime.closeLink(gateway, app, context);
  context.progress.done('gateway', 'removed');
}

function linkedApps({ links }: FoundGateway): string[] {
  return [...new Set(links.map(({ app }) => app))];
}

/** Releases an app's host names, and removes each of the gateways that no other app needs. */
export async function leaveGateways(
  gateways: readonly FoundGateway[],
  context: DeployContext,
): Promise<void> {
  if (gateways.length > 0) await exclusively(context, (locked) => leave(gateways, locked));
}

async function leave(gateways: readonly FoundGateway[], locked: DeployContext): Promise<void> {
  for (const found of findGateways(locked.all)) {
    if (!gateways.some(({ site }) => site.owner === found.site.owner)) continue;
    const gateway = await withTable(found, locked);
    const table = withoutApp(gateway.table, locked.name);
    if (needsGateway(table, gateway)) await applyTable(table, gateway, locked);
    else await dissolve(gateway, locked);
  }
}

/** For an app that is removed. A gateway may have arrived since the plan was made, or be about to. */
export async function leaveAllGateways(
  planned: readonly FoundGateway[],
  context: DeployContext,
): Promise<void> {
  const cluster = await context.read();
  if (planned.length + gatewaysOf(cluster).length === 0 && !hasCompany(cluster)) return;
  await exclusively(context, async (locked) => {
    await leave([...planned, ...gatewaysOf(locked)], locked);
    // Otherwise an app that is waiting for the lock would build its gateway on holders that are about to go.
    if (!lendsPorts(locked))
      await all(portHolders(locked.name, locked.all), ({ id }) => locked.engine.remove(id));
  });
}

/** Removes the parts of a gateway whose arrival has failed. */
export async function undoArrival(context: DeployContext): Promise<void> {
  if (gatewaysOf(await context.read()).length === 0) return;
  await exclusively(context, async (locked) => {
    for (const found of gatewaysOf(locked)) {
      const gateway = await withTable(found, locked);
      if (!needsGateway(gateway.table, gateway)) await dissolve(gateway, locked);
    }
  });
}
