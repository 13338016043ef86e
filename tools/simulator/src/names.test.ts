/** The life of a service's name holder. */
import { NAME_HOLDERS_LABEL } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import type { App } from './apps.ts';
import { appContainers } from './invariants.ts';
import { checkDeploy, requireWhole, suggestions } from './recovery.ts';
import { Simulation } from './simulation.ts';

const HOLDER = 'rollcall.name.shop.api';
const plain = (VERSION: string) => ({ image: 'postgres:17', restart: 'always', environment: { VERSION } });
const nodes = (version: string, more = {}) => ({
  image: `app:${version}`,
  'x-rollcall': { port: 80 },
  ...more,
});
const depends_on = { api: { condition: 'service_started' } };
const withProxy =
  (api: (version: string) => ReturnType<App>[string]): App =>
  (version) => ({ api: api(version), proxy: { ...plain('1'), depends_on } });
const becomesNodes = withProxy((version) => (Number(version) < 3 ? plain(version) : nodes(version)));

it('starts before every service, and stays through deploys, new ports, restarts and rollbacks', async () => {
  const simulation = new Simulation(withProxy((version) => nodes(version, { expose: [`900${version}`] })));
  const { host } = simulation;
  await simulation.succeed('deploy 1');
  const [holder, proxy] = [host.get(HOLDER), host.get('shop-proxy1')];
  for (const { startedAt } of appContainers(host))
    expect(startedAt).toBeGreaterThan(Number(holder.startedAt));
  for (const line of ['deploy 2', 'restart api', 'rollback', 'scale 0 --service api'])
    await simulation.succeed(line);
  expect([host.get(HOLDER), host.get('shop-proxy1')]).toEqual([holder, proxy]);
});

it('adds and removes a service without touching the others', async () => {
  const simulation = await Simulation.deployed((version) => ({
    web: nodes('1'),
    ...(version === '3' && { api: nodes('1') }),
  }));
  const before = appContainers(simulation.host);
  await simulation.succeed('deploy 3');
  expect(simulation.host.get(HOLDER).state).toBe('running');
  await simulation.succeed('deploy 4');
  expect(simulation.host.find(HOLDER)).toBeUndefined();
  expect(appContainers(simulation.host)).toEqual(before);
});

it('takes the name from a plain container without a gap, returns it, and restarts the callers', async () => {
  const simulation = await Simulation.deployed(becomesNodes);
  const { host } = simulation;
  const resolves = new Set<boolean>();
  const onCall = () =>
    resolves.add([HOLDER, 'shop-api2'].some((each) => host.find(each)?.state === 'running'));
  const { code, stdout } = await simulation.run({ line: 'deploy 3', onCall });
  expect([code, ...resolves], simulation.transcript).toEqual(['done', true]);
  expect(stdout).toMatch(/restart +proxy .*api gets a new address/);
  expect((await simulation.succeed('rollback')).stdout).toMatch(/restart +proxy/);
  expect(host.find(HOLDER)).toBeUndefined();
});

it('leaves the name with a plain container whose nodes fail', async () => {
  const simulation = await Simulation.deployed(becomesNodes);
  const before = appContainers(simulation.host);
  expect((await simulation.run({ line: 'deploy crash' })).code).toBe('NODE_DOWN');
  expect(appContainers(simulation.host)).toEqual(before);
  expect(simulation.host.find(HOLDER)).toBeUndefined();
});

it('is removed when a deploy fails before its service has started', async () => {
  const simulation = await Simulation.deployed((version) => ({
    web: nodes(version),
    ...(version === 'crash' && {
      api: nodes('1', { depends_on: { web: { condition: 'service_healthy' } } }),
    }),
  }));
  expect((await simulation.run({ line: 'deploy crash' })).code).toBe('NODE_DOWN');
  expect(simulation.host.find(HOLDER)).toBeUndefined();
});

it('is reported when it has stopped, and a deploy starts it', async () => {
  const simulation = await Simulation.deployed(withProxy(nodes));
  simulation.host.stop(HOLDER);
  expect(await suggestions(simulation)).toEqual(['deploy']);
  await checkDeploy(simulation, '2');
});

it('replaces links only when the balancer supports it, and keeps plain containers and earlier releases', async () => {
  const simulation = new Simulation(withProxy(nodes));
  const { host } = simulation;
  const { id, config } = host.images.get('rollcall/haproxy');
  await simulation.succeed('deploy 1');
  const earlier = { ...config, Labels: { ...config.Labels, [NAME_HOLDERS_LABEL]: 'absent' } };
  host.update('shop-ha', { imageId: host.images.add('earlier', earlier, 0) });
  for (const each of [host.get(HOLDER), ...appContainers(host)]) host.remove(each.id);
  const links = () => appContainers(host).flatMap(({ desired }) => desired?.spec.serviceNames ?? []);
  await checkDeploy(simulation, '2');
  expect([links(), host.find(HOLDER)]).toEqual([['api'], undefined]);

  const proxy = host.get('shop-proxy1');
  host.update('shop-ha', { imageId: id });
  await checkDeploy(simulation, '3');
  await simulation.succeed('rollback');
  await requireWhole(simulation, 'the release with links runs', { api: '2', proxy: '1' });
  expect([links(), host.get(HOLDER).state, host.get('shop-proxy1')]).toEqual([[], 'running', proxy]);
});
