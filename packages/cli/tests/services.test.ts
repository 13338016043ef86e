import type { Overview } from '@rollcall/deploy';
import { request, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClusterUnderTest, imageWith, lostDuring } from './cluster-under-test.ts';

/** A web server without any part of Rollcall that responds with its host name, as the demo app does. */
const APP = `
  const body = JSON.stringify({ host: require('node:os').hostname() });
  require('node:http').createServer((_, response) => response.end(body)).listen(8000);
  process.on('SIGTERM', () => process.exit());`;

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
/** The user's own container. */
let app: TestContainer;

beforeAll(async () => {
  stage = await Stage.open('cli-services');
  cluster = await ClusterUnderTest.open(stage);
});

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

const at = (host: string) => cluster.responding(cluster.http, host);

/** `ps` reads the balancers' statuses, which may be a little old. */
async function untilSeen(what: string, accept: (overview: Overview) => boolean): Promise<Overview> {
  return await until(what, () => cluster.ps(), { accept, limitMs: 300_000 });
}

it('a TCP service has its own port, which is published with the first balancer', async () => {
  const raw = ['--service', 'raw', '--route', `tcp:${cluster.tcp}`, '--nodes', '1'];
  const output = await cluster.up(...raw, '--stats-bind', '127.0.0.2');
  expect(output).toContain(
    `http://127.0.0.1:${cluster.http}/  dashboard http://127.0.0.2:${cluster.stats}/rollcall`,
  );
  expect(await request(`http://127.0.0.2:${cluster.stats}/`)).toMatchObject({ status: 200 });
  expect(output).toContain(`tcp:${cluster.tcp} at 127.0.0.1:${cluster.tcp}`);
  expect(Object.keys(await cluster.containers())).toEqual(['ha', 'raw1']);
  expect(await cluster.responding(cluster.tcp)).toEqual(['raw1']);
});

it('each service is reached by its host', async () => {
  await cluster.succeed('up', '--service', 'shop', '--route', 'shop.example', '--nodes', '1');
  const output = await cluster.succeed('up', '--service', 'api2', '--route', 'api.example', '--nodes', '1');
  expect(output).toContain(`curl -H "Host: api.example" http://127.0.0.1:${cluster.http}/`);
  expect(await at('shop.example')).toEqual(['shop1']);
  expect(await at('api.example')).toEqual(['api2-1']);
  expect(await at('other.example')).toEqual([expect.stringMatching(/^status [45]/)]);
});

it('ps and why show the services and their routes', async () => {
  const { services, nodes, unpublished, refusedRoutes } = await cluster.ps();
  expect(services).toEqual([
    { service: 'api2', routes: { ha: ['api.example'] } },
    { service: 'raw', routes: { ha: [`tcp:${cluster.tcp}`] } },
    { service: 'shop', routes: { ha: ['shop.example'] } },
  ]);
  expect(nodes.map(({ node, service }) => [node, service])).toEqual([
    ['ha', null],
    ['api2-1', 'api2'],
    ['raw1', 'raw'],
    ['shop1', 'shop'],
  ]);
  expect({ unpublished, refusedRoutes }).toEqual({ unpublished: [], refusedRoutes: [] });
  expect(await cluster.succeed('ps')).toMatch(/^SERVICE shop {2}shop\.example\nNODE .*\nshop1 +running/m);
  expect(await cluster.succeed('why', 'shop1')).toContain('Service: shop, shop.example\n');
});

it('scale changes the nodes of one service', async () => {
  const before = await cluster.containers();
  expect(await cluster.succeed('scale', '2', '--service', 'shop')).toBe(
    `${cluster.name} now has 2 shop nodes\n`,
  );
  const { shop2, ...others } = await cluster.containers();
  expect(others).toEqual(before);
  expect(shop2).toBeDefined();
  await cluster.expectServedBy(['shop1', 'shop2'], cluster.http, 'shop.example');
});

it('up without options changes nothing', async () => {
  const before = await cluster.containers();
  expect(await cluster.succeed('up')).toContain('(no changes)');
  expect(await cluster.containers()).toEqual(before);
});

it('deploy replaces the nodes of one service, and no service loses a request', async () => {
  const good = await imageWith(stage, 'good', 'ENV VERSION=2');
  const { 'api2-1': api, raw1 } = await cluster.containers();
  const deployed = () =>
    cluster.succeed('deploy', good, '--service', 'shop', '--at-a-time', '2', '--watch', '1');
  expect(await lostDuring(cluster, deployed, ['shop.example', 'api.example'])).toEqual([]);
  const after = await cluster.containers();
  expect(Object.keys(after)).toEqual(['ha', 'api2-1', 'raw1', 'shop3', 'shop4']);
  expect(after).toMatchObject({ 'api2-1': api, raw1 });
  await cluster.expectServedBy(['shop3', 'shop4'], cluster.http, 'shop.example');
});

it('up with other routes replaces the nodes, which then have the new routes', async () => {
  const routes = `api.example,new.example`;
  // The last test changes these settings.
  const settings = ['--set', 'redirect-slash=remove', '--set', 'max-body=1MB'];
  await cluster.succeed('up', '--service', 'api2', '--route', routes, ...settings);
  expect(Object.keys(await cluster.containers())).toContain('api2-2');
  expect(await at('api.example')).toEqual(['api2-2']);
  expect(await at('new.example')).toEqual(['api2-2']);
});

it('an unmodified container is added with a service and a route', async () => {
  const name = `${stage.id}-app`;
  app = await stage.run({
    image: await stage.nodeImage(),
    name,
    hostname: 'legacy',
    cmd: ['node', '-e', APP],
  });
  const said = ['--port', '8000', '--name', 'old', '--service', 'legacy', '--route', 'legacy.example'];
  await cluster.succeed('add', name, ...said);
  expect(await at('legacy.example')).toEqual(['legacy']);
  expect(await cluster.run('scale', '2', '--service', 'legacy')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('[SERVICE_UNKNOWN]'),
  });
});

it('a route that another service has is rejected with the reason, and the older service keeps it', async () => {
  const { code, stderr } = await cluster.run(
    ...['up', '--service', 'rival', '--route', 'shop.example', '--nodes', '1', '--ready-limit', '600'],
  );
  expect(code).toBe(1);
  expect(stderr).toContain('the routes of rival1 were rejected [ROUTE_REFUSED]');
  expect(stderr).toContain('the route shop.example belongs to shop');
  const { refusedRoutes } = await cluster.ps();
  expect(refusedRoutes).toMatchObject([
    { by: 'ha', service: 'rival', route: 'shop.example', heldBy: 'shop' },
  ]);
  expect(await cluster.succeed('ps')).toContain('Rejected routes\n  shop.example for rival (at ha): it ');
  await cluster.expectServedBy(['shop3', 'shop4'], cluster.http, 'shop.example');
});

it('deploy of a service without a route fails, and removes the new nodes', async () => {
  const before = await cluster.containers();
  const image = await imageWith(stage, 'rival', 'ENV VERSION=3');
  const { code, stderr } = await cluster.run('deploy', image, '--service', 'rival', '--ready-limit', '600');
  expect(code).toBe(1);
  expect(stderr).toContain('[ROUTE_REFUSED]');
  expect(await cluster.containers()).toEqual(before);
});

it('the route passes to the other service when the older one is removed, and no request is lost', async () => {
  const gone = () => cluster.succeed('scale', '0', '--service', 'shop');
  expect(await lostDuring(cluster, gone, ['shop.example', 'shop.example'])).toEqual([]);
  expect(await at('shop.example')).toEqual(['rival1']);
  const { refusedRoutes } = await untilSeen('the claim to be granted', (seen) =>
    seen.services.some(({ service, routes }) => service === 'rival' && routes['ha']?.length === 1),
  );
  expect(refusedRoutes).toEqual([]);
});

it('a port that no balancer publishes is reported with advice', async () => {
  const routes = `tcp:${cluster.tcp},tcp:${Number(cluster.tcp) + 1}`;
  const output = await cluster.succeed('up', '--service', 'raw', '--route', routes);
  expect(output).toContain(`--publish ${Number(cluster.tcp) + 1} --cluster ${cluster.name}`);
  const { unpublished } = await cluster.ps();
  expect(unpublished).toEqual([{ balancer: 'ha', service: 'raw', port: Number(cluster.tcp) + 1 }]);
});

it('down --service removes one service completely and does not change the others', async () => {
  const { ha, 'api2-2': api } = await cluster.containers();
  // One has nodes, one is a user's container, and one has only a placeholder.
  for (const service of ['rival', 'legacy', 'shop']) {
    expect(await cluster.succeed('down', '--service', service)).toBe(`the service ${service} is down\n`);
    const { services, nodes } = await cluster.ps();
    expect([...services, ...nodes].map((each) => each.service)).not.toContain(service);
  }
  expect(await cluster.containers()).toMatchObject({ ha, 'api2-2': api });
  expect(await at('api.example')).toEqual(['api2-2']);
  expect(Object.keys((await app.inspect()).NetworkSettings.Networks)).toEqual(['bridge']);
  expect(await cluster.run('down', '--service', 'shop')).toMatchObject({
    code: 0,
    stdout: '',
    stderr: expect.stringContaining('has no service "shop"\nServices: api2, raw.\n'),
  });
});

it('settings, maintenance and why an address gets its response', async () => {
  const untilStatus = (status: string) =>
    until(status, () => at('new.example'), { accept: (responses) => responses.join() === status });
  const why = () => cluster.succeed('why', 'http://new.example/a/');
  expect(await why()).toContain('redirected to http://new.example/a: 308');
  await cluster.succeed(
    'up',
    '--service',
    'api2',
    '--set',
    'redirect-slash=',
    '--set',
    'basic-auth=anna:secret',
  );
  await untilStatus('status 401');
  const report = await until('the new settings', why, { accept: (text) => text.includes('rejected: 401') });
  expect(report).toContain('Service:   api2 (route new.example)\n');
  expect(report).toContain('requests without a valid user name and password are rejected: 401');
  expect(report).toContain('bodies larger than 1');
  expect(report).not.toContain('redirected');
  await cluster.succeed('maintenance', 'api2');
  await untilStatus('status 503');
  await until('ps to show the maintenance', () => cluster.succeed('ps'), {
    accept: (text) => /^SERVICE api2 .* in maintenance$/m.test(text),
  });
  await cluster.succeed('maintenance', 'api2', '--undo');
  await untilStatus('status 401');
  expect(await cluster.run('up', '--service', 'api2', '--set', 'max-bodi=1')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--set max-bodi is not a known setting; the settings are '),
  });
});
