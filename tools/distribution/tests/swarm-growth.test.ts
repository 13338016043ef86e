import { AcmeServer, hostImage, request, Stage, until } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import { registryOptions } from './registry.ts';
import { certificateAt, respondingAt, type SwarmApp } from './swarm-app.ts';
import { formSwarm, joinSwarm, type Machine, untilHostIs, untilNothingRuns } from './swarm-machines.ts';
import { ALL, ThreeHosts } from './three-hosts.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let hosts: ThreeHosts;
let one: Machine;
let two: Machine;
let three: Machine;
let app: SwarmApp;

beforeAll(async () => {
  stage = await Stage.open('swarm-growth');
  hosts = await ThreeHosts.start(stage, ['three']);
  [one, two, three] = hosts.all;
  app = hosts.app;
});

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') await hosts.logState();
});

test('a cluster moves from one host to a Swarm with its data and certificate', async () => {
  await app.configure(false);
  await app.succeed('deploy');
  const certificate = await until('a certificate', () => certificateAt(one));
  await formSwarm(one, two);
  await app.configure({});
  expect(await app.run('deploy')).toMatch(/runs on one host, but the file has the swarm key.*exit 1/s);
  await app.succeed('down');
  await app.succeed('deploy');
  await until('the same certificate', () => certificateAt(two), {
    accept: (serial) => serial === certificate,
  });
  expect(await app.succeed('exec db -- cat /data/starts')).toBe('start\nstart\nexit 0\n');
}, 1_500_000);

test('a host that cannot get the images is named before anything changes', async () => {
  await joinSwarm(one, three);
  await app.configure({ hosts: { two: two.host, three: two.host } });
  await app.set({ VERSION: '2' });
  expect(await app.run('deploy')).toMatch(/cannot connect to the host three.*on another machine.*exit 1/s);
  expect(await app.succeed('releases --json')).not.toContain('"number": 2');
  await three.docker('swarm', 'leave');
  await one.docker('node', 'rm', '--force', 'three');
  await app.configure({});
  await app.set({ VERSION: '1' });
});

test('a third host costs a join and a deploy', async () => {
  const joinAndDeploy = async () => {
    const startedAt = performance.now();
    await joinSwarm(one, three);
    const responding = until('a response from three', async () => (await request(three.url)).status === 200);
    const logging = responding.then(() =>
      console.log(`first response after ${Math.round(performance.now() - startedAt)} ms`),
    );
    const [output] = await Promise.all([app.succeed('deploy'), logging]);
    expect(output).toMatch(/only one manager.*docker node promote three two/s);
  };
  expect(await hosts.harmedBy(joinAndDeploy, [one, two])).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
  await hosts.untilAllServe();
});

test('every host serves the certificate of a CA that validates at only one of them', async () => {
  const ca = await AcmeServer.start({ stage, network: hosts.machines.network });
  const { ROLLCALL_HTTPS: _isOn, ...variables } = ca.variables;
  const host = 'two.rollcall.test';
  // The later tests send their requests to the other routes.
  const route = `/,shop.localhost,${host}`;
  await app.configure(
    {},
    { cluster: { 'balancer-env': variables }, services: { web: { 'x-rollcall': { route } } } },
  );
  await app.succeed('deploy --watch 0');
  await until('the certificate at every balancer', () => app.succeed('ps'), {
    accept: (report) => /^two.rollcall.test +Pebble[^;]*left$/m.test(report),
  });
  expect(new Set(await Promise.all(hosts.all.map((each) => certificateAt(each, host)))).size).toBe(1);
});

test('with a private registry, a deploy needs no connection to the other hosts', async () => {
  const [image, storage] = await Promise.all([hostImage(stage), stage.directory()]);
  // A registry needs no certificate on loopback, so each host gets a front for the same storage.
  const startRegistry = ({ engine }: Machine) =>
    stage.run({
      image,
      ...registryOptions({ requiresLogin: true }),
      binds: [`${storage}:/registry`],
      network: `container:${engine.container.id}`,
    });
  await Promise.all([one, two].map(startRegistry));
  await app.configure({ registry: '127.0.0.1:5000/shop' });
  await app.set({ VERSION: '4' });
  expect(await app.run('deploy')).toMatch(/no basic auth credentials.*docker login.*exit 1/s);
  await app.logInToRegistry('127.0.0.1:5000', one);
  expect(await app.run('deploy')).toMatch(
    /the host three cannot get the image "127.0.0.1:5000\/shop@sha256:.*exit 1/s,
  );
  await startRegistry(three);
  await app.configure({
    registry: '127.0.0.1:5000/shop',
    hosts: { two: 'unknown-user', three: 'unknown-user' },
  });
  expect(await hosts.harmedBy(() => app.succeed('deploy --watch 1'))).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
  for (const machine of hosts.all) {
    const id = await machine.docker('ps', '--quiet', '--filter', 'label=rollcall.prefix=web');
    expect(await machine.docker('inspect', '--format', '{{.Config.Image}}', id)).toContain(
      ':5000/shop@sha256:',
    );
  }
});

test('the cluster moves back to one host with its data and certificate, even if the first down fails', async () => {
  const certificate = await certificateAt(one);
  const starts = await app.succeed('exec db -- cat /data/starts');
  await app.configure(false);
  expect(await app.run('deploy')).toMatch(/runs on a Swarm.*Anonymous volumes are not reattached.*exit 1/s);
  const sleeper = ['--entrypoint', '/opt/rollcall/bin/sleep', 'rollcall/runtime', '600'];
  const stranger = await one.docker('run', '--detach', '--network', app.name, ...sleeper);
  expect(await app.run('down')).toContain('NETWORK_IN_USE');
  for (const kind of ['secret', 'config'])
    expect(await one.docker(kind, 'ls', '--format', '{{.Name}}')).toBe(`${app.name}.https-secret`);
  await one.docker('rm', '--force', stranger);
  expect(await app.succeed('down')).toContain(`${app.name} is down`);
  await app.succeed('deploy');
  expect(await respondingAt(one)).toEqual(['s1', 's2', 's3']);
  await until('the same certificate', () => certificateAt(one), {
    accept: (serial) => serial === certificate,
  });
  expect(await app.succeed('exec db -- cat /data/starts')).toBe(`start\n${starts}`);
  for (const machine of [two, three]) await untilNothingRuns(machine);
});

test('on one host, an upgrade of the only balancer loses no request, and a reboot needs no command', async () => {
  const balancer = () => one.docker('ps', '--quiet', '--filter', 'label=rollcall.role=balancer');
  const before = await balancer();
  await hosts.rebuild('rollcall/haproxy');
  expect(await hosts.harmedBy(() => app.succeed('upgrade --watch 1'), [one])).toEqual([]);
  expect(await balancer()).not.toBe(before);
  const [nodes, certificate] = [await respondingAt(one), await certificateAt(one)];
  await one.engine.container.kill();
  await one.engine.container.start();
  await until('the same nodes', () => respondingAt(one), { accept: (seen) => `${seen}` === `${nodes}` });
  expect(await certificateAt(one)).toBe(certificate);
});

test('a local manager gets a new cluster, and deploys to it without a lost request', async () => {
  await app.succeed('down');
  await one.engine.load(await stage.docker.getImage('rollcall/webapp').get());
  for (const machine of hosts.all) await untilHostIs('ready', one, machine);
  await app.logInTo(one);
  await app.configure({ mtu: 1400 }, { cluster: { host: undefined } });
  expect(await app.succeed('deploy')).toMatch(/add the host two.*first-token.*runs release 1/s);
  await hosts.untilAllServe();
  await app.set({ VERSION: '5' });
  expect(await hosts.harmedBy(() => app.succeed('deploy --watch 1'))).toEqual([]);
  const overview = await app.ps();
  expect(overview.hostsOf('web')).toEqual(ALL);
  expect(await app.succeed(`exec ${overview.nodeOn(two, 'web')} -- printenv VERSION`)).toBe('5\nexit 0\n');
  // VXLAN takes 50 bytes.
  expect(await app.succeed('exec web -- sh -c "cat /sys/class/net/*/mtu"')).toMatch(/^1350$/m);
});
