import { type Cluster, type DesiredApp, findGateways } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import type { SwarmConnections } from '../context.ts';
import type { SwarmState } from '../engine/api.ts';
import { withNeighbors } from '../engine/neighbors.ts';
import type { SwarmHost } from '../model.ts';
import { requireFitForGateway } from './hosts.ts';
import { SwarmGateway } from './runtime.ts';
import { gatewayCluster, linkService, serverService, tableService } from './services.ts';

const site = { owner: 'shop', address: '0.0.0.0', port: 80 };
const inputs = {
  site,
  image: 'balancer',
  imageId: 'id',
  log: { Type: 'none', Config: {} },
  managerId: 'one',
};
const server = serverService(inputs);
const neighbors: SwarmState['neighbors'] = [
  server,
  tableService(site, server, 'app blog\n'),
  linkService('blog', inputs),
].map((Spec) => ({ ID: Spec.Name, Spec, Version: { Index: 1 }, UpdatedAt: '2030-01-01', isRunning: true }));
const all = withNeighbors([], { neighbors });
const gateway = { site, servers: [], links: [] };

function swarm(second: Partial<SwarmHost> = {}, managerId = 'one'): SwarmConnections {
  const host = (id: string) => ({ id, name: id, state: 'ready', clusters: [gatewayCluster(site)] });
  const state = { neighbors, hosts: [host('one'), { ...host('two'), ...second }] };
  return { engine: { managerId, lastState: async () => state } } as unknown as SwarmConnections;
}

it('finds a gateway and its table by the services, whichever tasks the manager has', async () => {
  const tasks = all.map((each) => ({ ...each, id: 'task' }));
  expect(findGateways(withNeighbors(tasks, { neighbors }))).toMatchObject([
    { site, servers: [{ id: 'rollcall-gateway-80' }], links: [{ app: 'blog', state: 'running' }] },
  ]);
  expect(withNeighbors(tasks, { neighbors: [] })).toEqual([]);
  expect(await new SwarmGateway(swarm()).readTable(gateway)).toBe('app blog\n');
});

it.for<[Partial<SwarmHost>, boolean]>([
  [{}, true],
  [{ state: 'down' }, false],
  [{ state: 'unavailable' }, false],
  [{ clusters: ['shop'] }, false],
])('with a host %j, it may hand the ports back: %s', async ([host, expected]) => {
  expect(await new SwarmGateway(swarm(host)).canHandBack(gateway)).toBe(expected);
});

it('rejects an app that is deployed through another manager', async () => {
  const desired = {
    balancers: [{ spec: { published: { bind: '0.0.0.0', http: 80 } } }],
  } as unknown as DesiredApp;
  const { engine } = swarm({}, 'two');
  const cluster: Cluster = { name: 'wiki', engine, all, containers: [] };
  await expect(requireFitForGateway(desired, cluster, engine)).rejects.toThrow(
    'the apps on port 80 are deployed through the manager one',
  );
});

it('rejects a table that no task could be started with', () => {
  expect(() => tableService(site, server, 'x'.repeat(128 * 1024))).toThrow('exceeds 128 KiB');
});
