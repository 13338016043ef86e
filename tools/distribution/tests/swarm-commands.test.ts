/** The commands for an app file on a Swarm of two hosts. swarm-faults.test.ts has three, with faults. */
import { isHarmed } from '@rollcall/churn';
import { request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import {
  certificateAt,
  expectAllServing,
  FAILING_COMMAND,
  requestsDuring,
  respondingAt,
  SwarmApp,
} from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';
import type { SwarmOverview } from './swarm-overview.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let machines: SwarmMachines;
let manager: Machine;
let worker: Machine;
let app: SwarmApp;
/** The nodes of the first release. */
let first: SwarmOverview;

beforeAll(async () => {
  stage = await Stage.open('swarm-commands');
  machines = await SwarmMachines.start(stage, ['one', 'two'], ['two']);
  [manager, worker] = machines.all as [Machine, Machine];
  app = await SwarmApp.open(stage, machines);
  await worker.startSshd(stage);
  await app.write('motd', 'mounted\n');
  await configure();
});

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

async function configure(cluster = {}): Promise<void> {
  const volumes = ['./motd:/srv/motd:ro'];
  await app.configure(true, {
    cluster: { mounts: { './motd': 'config' }, ...cluster },
    services: { web: { volumes, networks: ['default', 'back'] }, db: { volumes, networks: ['back'] } },
  });
}

const harmedBy = async (change: () => Promise<unknown>) =>
  (await requestsDuring(machines.all, change)).filter(isHarmed);

test('an engine outside a Swarm is rejected with the command to run', async () => {
  expect(await app.run('deploy')).toMatch(/is not the manager of a Swarm.*docker swarm init.*exit 1/s);
});

test('one command deploys the app to every host', async () => {
  await formSwarm(manager, worker);
  expect(await app.succeed('deploy')).toMatch(/add the host two.*first-token.*runs release 1/s);
  first = await app.ps();
  for (const service of [null, 'web', 'worker']) expect(first.hostsOf(service)).toEqual(['one', 'two']);
  await expectAllServing(machines.all, first);
  await until('one certificate at both', () => Promise.all(machines.all.map((each) => certificateAt(each))), {
    accept: ([one, two]) => one === two,
  });
  expect(await app.succeed('deploy')).toContain('No changes.');
}, 1_500_000);

test('a node on another host has its variables and secrets, and reaches the database and other services', async () => {
  const script = `const get = async (url) => (await fetch(url)).text();
    Promise.all([get("http://db:8000/starts"), get("http://web/health")]).then((all) =>
      console.log(process.env.GREETING, fs.readFileSync("/run/secrets/token", "utf8"), ...all,
        "encrypted:", "encrypt_key" in require("/run/rollcall/serf.json")));`;
  const output = await app.succeed(`exec ${first.nodeOn(worker, 'web')} -- node -e '${script}'`);
  expect(output).toContain('Hello, {{.Name}} first-token start\n {"healthy":true}');
  expect(output).toContain('encrypted: true');
  const ca = await app.succeed(`exec ${first.nodeOn(manager, null)} -- cat /run/rollcall/local-ca.pem`);
  expect(ca).toContain('BEGIN CERTIFICATE');
  expect(await app.succeed('run web -- cat /run/secrets/token')).toContain('first-token');
  expect(await manager.docker('service', 'inspect', `${app.name}_web`)).not.toContain('first-token');
});

test('mounted configuration reaches every host, and a name resolves only in its networks', async () => {
  for (const target of [first.nodeOn(worker, 'web'), 'db'])
    expect(await app.succeed(`exec ${target} -- cat /srv/motd`)).toBe('mounted\nexit 0\n');
  const get = (url: string) => app.run(`exec ${first.nodeOn(worker, 'worker')} -- wget -qO- ${url}`);
  expect(await get('http://web:3000/health')).toContain('{"healthy":true}');
  expect(await get('http://db:8000/starts')).toContain('bad address');
});

test("logs come from other hosts, and show a client's real address", async () => {
  await request(`${worker.url}/health`);
  const { IPAM } = await stage.docker.getNetwork(machines.network).inspect();
  const balancer = first.nodeOn(worker, null);
  const line = await until('the request in the log', async () =>
    (await app.succeed(`logs ${balancer}`))
      .split('\n')
      .find((each) => each.includes('/health') && each.includes(`"${IPAM?.Config?.[0]?.Gateway}"`)),
  );
  expect(JSON.parse(line)).toMatchObject({ status: 200 });
  expect(await app.succeed('logs worker --app')).toBe('working\nworking\nexit 0\n');
});

test('drain, why and maintenance work across hosts', async () => {
  const node = first.nodeOn(worker, 'web');
  await app.succeed(`drain ${node}`);
  expect(await respondingAt(worker)).toEqual([first.nodeOn(manager, 'web')]);
  expect(await app.succeed(`why ${node}`)).toContain(`${node} is not in rotation: it is drained`);
  await app.succeed(`drain ${node} --undo`);
  await app.succeed('maintenance web');
  expect(await respondingAt(worker)).toEqual(['status 503']);
  await app.succeed('maintenance web --undo');
});

test('a new image, a new secret and new balancers lose no request', async () => {
  await app.set({ VERSION: '2', TOKEN: 'second-token' });
  await configure({ 'balancer-env': { ROLLCALL_WAIT_SECONDS: 20 } });
  expect(await harmedBy(() => app.succeed('deploy --watch 1'))).toEqual([]);
  const second = await app.ps();
  expect(second.nodeOn(worker, null)).not.toBe(first.nodeOn(worker, null));
  expect(
    second
      .nodes('web')
      .map(({ container }) => [container?.host, container?.release])
      .sort(),
  ).toEqual([
    ['one', 2],
    ['two', 2],
  ]);
  expect(await app.succeed('logs web')).toContain(`${first.nodeOn(worker, 'web')} `);
});

test('a version that responds with 500 is rolled back', async () => {
  await app.set({ WEB_COMMAND: FAILING_COMMAND });
  const harmed = await harmedBy(async () => {
    expect(await app.run('deploy')).toMatch(/BAD_RESPONSES.*rolled back.*The app runs release 2.*exit 1/s);
  });
  expect(harmed.filter(({ why }) => !why?.includes('500'))).toEqual([]);
  await app.set({ WEB_COMMAND: '' });
  await expectAllServing(machines.all, await app.ps());
});

test('a host is drained and taken back without a lost request, and the database stays', async () => {
  const harmed = await harmedBy(async () => {
    expect(await app.succeed('drain --host one')).toMatch(/one is drained, and still runs ha-\w+, db/);
    expect((await app.ps()).hostsOf('web')).toEqual(['two', 'two']);
    expect(await app.run('drain --host two')).toMatch(/no other host can run the nodes.*exit 2/s);
    await app.succeed('drain --host one --undo');
  });
  expect(harmed).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(['one', 'two']);
  expect(await app.succeed('exec db -- cat /data/starts')).toBe('start\nexit 0\n');
});

test('a firewall between the hosts is reported by name', async () => {
  const report = await worker.dropping(['--protocol', 'udp', '--dport', '4789'], () => app.succeed('ps'));
  expect(report).toMatch(/two: the overlay network does not reach it.*UDP 4789/);
});

test('down removes everything but the data and the certificates', async () => {
  await app.succeed('down');
  for (const kind of ['service', 'network']) expect(await manager.docker(kind, 'ls')).not.toContain(app.name);
  for (const kind of ['secret', 'config'])
    expect(await manager.docker(kind, 'ls', '--format', '{{.Name}}')).toBe(`${app.name}.https-secret`);
  for (const machine of machines.all) expect(await machine.docker('ps', '--quiet')).toBe('');
  expect(await worker.docker('images')).not.toContain(app.name);
  expect(await worker.docker('volume', 'ls', '--quiet')).toContain(`${app.name}-certificates`);
  expect(await manager.docker('volume', 'ls')).toContain(`${app.name}_data`);
});
