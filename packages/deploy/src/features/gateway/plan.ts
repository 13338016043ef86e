/** Plans an app's place behind the gateway. */

import { isDeepStrictEqual } from 'node:util';
import { type Change, otherChange } from '../../execute/change.ts';
import { removeUnusedHolders } from '../../execute/holders.ts';
import { call, type Step } from '../../execute/steps.ts';
import type { Risk } from '../../model/risk.ts';
import type { Planning } from '../../plan/planning.ts';
import { conflictText, hostText, withoutApp } from '../../state/gateway/ownership.ts';
import type { GatewayState, SharedPorts } from '../../state/gateway/sharing.ts';
import { type HostTable, hasApp, hostsIn, tablePorts } from '../../state/gateway/table.ts';
import { containersOf } from '../../state/workload.ts';
import { abbreviate } from '../../support/message.ts';
import { decideTables, needsGateway, type Tables } from './decide.ts';
import { leftDataRisks } from './left-data.ts';
import { requireUnlent } from './limits.ts';
import { leaveAllGateways, leaveGateways, undoArrival, updateGateway } from './operations.ts';

interface GatewaySteps {
  /** These precede the balancers, which order certificates through the gateway. */
  readonly first: readonly Step[];
  /** These follow the services, so that a host only moves to nodes that are ready. */
  readonly last: readonly Step[];
}

/**
 * @param changesBalancers the plan creates or replaces a balancer
 * @throws CliError as `decideTables`
 */
export function planGateway(planning: Planning, changesBalancers: boolean): GatewaySteps {
  const { cluster, sharing } = planning.observed;
  const { published, shared, former } = sharing;
  if (!published) return { first: [], last: [] };
  for (const gateway of former) requireUnlent(published, gateway, cluster);
  const changes = leavingChanges(former, cluster);
  const leave = call('leave gateway', (context) => leaveGateways(former, context));
  const leaving = changes.length > 0 ? [{ changes, operations: [leave] }] : [];
  const { first, last } = shared ? planShared(shared, planning, changesBalancers) : planAlone(planning);
  // An app has only one link.
  return shared ? { first: [...leaving, ...first], last } : { first, last: [...leaving, ...last] };
}

/** Another app may arrive meanwhile, which only matters to an app that is new or whose routes change. */
function planAlone(planning: Planning): GatewaySteps {
  const { whole, workloads = [] } = planning.desired;
  const { containers } = planning.observed;
  const isNew = whole === 'deploy' && !containers.some(({ role }) => role === 'balancer');
  const isRerouted = workloads.some(
    (each) => !isDeepStrictEqual(containersOf(each, containers)[0]?.spec?.routes, each.spec.routes),
  );
  return {
    first: isNew ? [joining([], planning)] : [],
    last: isNew || isRerouted ? [settling([], planning)] : [],
  };
}

function planShared(shared: SharedPorts, planning: Planning, changesBalancers: boolean): GatewaySteps {
  const { desired } = planning;
  const tables = decideTables(shared, desired);
  const { during, after, moved, lost } = tables;
  const { name, https } = shared.entry;
  const first = [
    ...gatewayChanges(shared, tables),
    ...hostChanges('reserve', hostsOnlyIn(during, shared.gateway.table, name)),
    ...diversions(tables),
    ...(desired.losesHttp3 && changesBalancers
      ? [otherChange('disable', 'HTTP/3', `apps cannot share UDP port ${https}`)]
      : []),
  ];
  const last = [
    ...moved.map(({ host, owner }) => otherChange('move', `${hostText(host)} from the app "${owner}"`)),
    ...hostChanges('release', hostsOnlyIn(during, after, name)),
  ];
  const notices = lost.map((each) =>
    call('notice', async ({ progress }) =>
      progress.warn(`${conflictText(each)}, so this app gets no requests for it.`),
    ),
  );
  return {
    first: first.length > 0 ? [{ ...joining(first, planning), risks: proxyRisks(shared, during) }] : [],
    last: [
      ...(last.length > 0 ? [{ ...settling(last, planning), risks: leftDataRisks(moved, planning) }] : []),
      { operations: notices },
    ],
  };
}

function diversions({ diverted }: Tables): Change[] {
  const [first] = diverted;
  if (!first) return [];
  const hosts = `${abbreviate(diverted.map(({ host }) => host))} from the route / of "${first.owner}"`;
  return [otherChange('divert', 'hosts', hosts, 'for a name that is in use, --take-host avoids a gap')];
}

function proxyRisks({ gateway: { table }, entry }: SharedPorts, next: HostTable): Risk[] {
  const others = withoutApp(table, entry.name).apps.map(({ name }) => name);
  if (others.length === 0 || isDeepStrictEqual(table.proxies, next.proxies)) return [];
  const state = next.proxies.length > 0 ? `required from ${abbreviate(next.proxies)}` : 'turned off';
  return [{ kind: 'change', text: `the PROXY protocol will also be ${state} for ${abbreviate(others)}` }];
}

function joining(changes: readonly Change[], { desired }: Planning): Step {
  return {
    changes,
    operations: [call('join gateway', (context) => updateGateway('during', desired, context))],
    rollback: {
      operations: [call('undo arrival', undoArrival), call('close unused ports', removeUnusedHolders)],
      outcome: 'No service was changed.',
    },
  };
}

function settling(changes: readonly Change[], { desired }: Planning): Step {
  return {
    changes,
    operations: [call('settle hosts', (context) => updateGateway('after', desired, context))],
  };
}

function gatewayChanges({ gateway, entry, openPorts, isUpgrade }: SharedPorts, { during }: Tables): Change[] {
  const { site, table, servers, links } = gateway;
  const line = (action: string, details: string) => [otherChange(action, 'gateway', details)];
  if (!needsGateway(during, gateway)) return line('remove', UNNEEDED);
  const ports = tablePorts(during, site).map(({ port }) => port);
  const others = withoutApp(during, entry.name).apps.map(({ name }) => name);
  const purpose = `shares ${ports.join(', ')}${others.length > 0 ? ` with ${abbreviate(others)}` : ''}`;
  if (servers.length === 0) return line('create', purpose);
  if (isUpgrade) return line('replace', `newer version; ${purpose}; ${CLOSES}`);
  if (!hasApp(table, entry.name)) return line('join', purpose);
  const settings = (each: HostTable) => ({ ...each, apps: each.apps.map(({ options }) => options) });
  if (!isDeepStrictEqual(settings(table), settings(during))) return line('update', purpose);
  const parts = [servers, links.filter(({ app }) => app === entry.name)];
  const isWhole =
    parts.every((each) => each.some(({ state }) => state === 'running')) &&
    ports.every((port) => openPorts.includes(port));
  if (!isWhole) return line('start', purpose);
  const isHalfReplaced = new Set(servers.map(({ imageId }) => imageId)).size > 1;
  return isHalfReplaced ? line('replace', 'its upgrade was interrupted') : [];
}

const CLOSES = 'WebSockets must reconnect';
const UNNEEDED = `no other app needs it; ${CLOSES}`;

/** For a cluster that is removed. */
export function planDeparture({
  observed: {
    cluster,
    sharing: { former },
  },
}: Planning): Step {
  return {
    changes: leavingChanges(former, cluster),
    operations: [call('leave gateway', (context) => leaveAllGateways(former, context))],
  };
}

function leavingChanges(gateways: readonly GatewayState[], app: string): Change[] {
  return gateways.flatMap((gateway) => {
    const { table, links } = gateway;
    if (!hasApp(table, app) && !links.some((each) => each.app === app)) return [];
    const rest = withoutApp(table, app);
    return [
      ...hostChanges('release', hostsIn(table, app)),
      needsGateway(rest, gateway)
        ? otherChange('leave', 'gateway', `it keeps serving ${abbreviate(rest.apps.map(({ name }) => name))}`)
        : otherChange('remove', 'gateway', UNNEEDED),
    ];
  });
}

function hostsOnlyIn(one: HostTable, other: HostTable, app: string): string[] {
  const known = new Set(hostsIn(other, app));
  return hostsIn(one, app).filter((host) => !known.has(host));
}

function hostChanges(action: string, hosts: readonly string[]): Change[] {
  return hosts.length > 0 ? [otherChange(action, 'hosts', abbreviate(hosts))] : [];
}
