/** Two apps and a preview on a Swarm of two hosts. */
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import { SwarmApp } from './swarm-app.ts';
import { formSwarm, joinSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';
import { type Sites, Visitors } from './visitors.ts';

const COMPOSE_FILE = `x-rollcall: { https: true, preview: { domain: preview.localhost } }
services:
  web:
    build: { dockerfile: Dockerfile }
    environment: { TITLE: "\${TITLE}" }
    x-rollcall: { route: "\${ROUTE}", port: 3000 }
`;
const DOCKERFILE = `FROM rollcall/webapp
COPY server.cjs /srv/
ENV ROLLCALL_COMMAND="node /srv/server.cjs"
`;
const SERVER = `require('http').createServer(({ url, headers }, response) =>
  response.end(url === '/client' ? headers['x-forwarded-for'] : process.env.TITLE)).listen(3000);`;

const SHOP = { 'https://shop.localhost': 'shop', 'http://any.test': 'shop' };
const BLOG = { 'https://blog.localhost': 'blog' };
const DEPLOY = 'deploy --watch 0';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let machines: SwarmMachines;
let manager: Machine;
let worker: Machine;
let shop: SwarmApp;
let blog: SwarmApp;

async function openApp(TITLE: string, ROUTE: string): Promise<SwarmApp> {
  const app = await SwarmApp.open(stage, machines, COMPOSE_FILE);
  const files = { Dockerfile: DOCKERFILE, 'server.cjs': SERVER, '.env.preview': 'TITLE=preview\n' };
  for (const [file, text] of Object.entries(files)) await app.write(file, text);
  await app.set({ TITLE, ROUTE });
  await app.configure({});
  return app;
}

const at = ({ engine }: Machine) => new Visitors((port) => engine.container.port(port));
const untilServed = (sites: Sites) => Promise.all(machines.all.map((each) => at(each).untilServed(sites)));
const during = <T>(sites: Sites, action: () => Promise<T>) =>
  at(manager).during(sites, () => at(worker).during(sites, action));
const holders = () =>
  Promise.all(machines.all.map((each) => each.docker('ps', '--quiet', '--filter', 'name=_ha_(80|443)')));

/** Lists the Swarm's objects and its hosts' labels, and what each engine stores. */
async function inventory(): Promise<string> {
  const lists = await Promise.all([
    ...['service', 'secret', 'config', 'network'].map((kind) => manager.docker(kind, 'ls')),
    manager.docker('node', 'inspect', '--format', '{{.Spec.Labels}}', 'one', 'two'),
    ...machines.all.flatMap((each) => [
      each.docker('ps', '--all', '--format', '{{.Names}}'),
      each.docker('volume', 'ls'),
      each.docker('images', '--filter', 'reference=localhost:1/*/*'),
    ]),
  ]);
  return lists.join('\n');
}

beforeAll(async () => {
  stage = await Stage.open('swarm-apps');
  machines = await SwarmMachines.start(stage, ['one', 'two']);
  [manager, worker] = machines.all as [Machine, Machine];
  await formSwarm(manager, worker);
  shop = await openApp('shop', 'shop.localhost,/');
  blog = await openApp('blog', 'blog.localhost');
  await shop.succeed(DEPLOY);
  await untilServed(SHOP);
});

beforeEach(({ onTestFailed }) =>
  onTestFailed(async () =>
    console.log(
      await manager.engine.run('sh', '-c', 'docker service ps --no-trunc $(docker service ls -q) || true'),
    ),
  ),
);

afterAll(async () => {
  for (const app of [shop, blog]) if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

test('a host name is taken even if its only node is on another host than the manager', async () => {
  await shop.succeed('drain --host one');
  await blog.set({ ROUTE: 'shop.localhost' });
  const output = await blog.run(DEPLOY);
  await blog.set({ ROUTE: 'blog.localhost' });
  expect(output).toContain(`the host shop.localhost belongs to the app "${shop.name}" [HOST_TAKEN]`);
});

test('a preview comes and goes without a lost request, and leaves nothing', async () => {
  const before = await holders();
  await during(SHOP, async () => {
    expect(await shop.succeed(`${DEPLOY} --preview pr-42`)).toMatch(
      /create +gateway.*https:\/\/pr-42.preview.localhost/s,
    );
    await untilServed({ 'https://pr-42.preview.localhost': 'preview' });
    expect(await shop.succeed('down --preview pr-42')).toMatch(/remove +gateway/);
  });
  await untilServed(SHOP);
  expect(await holders()).toEqual(before);
  expect(await inventory()).not.toMatch(/pr-42|gateway|rollcall-link/);
});

test('a second app arrives without a lost request, and both see the addresses of clients', async () => {
  await during(SHOP, () => blog.succeed(DEPLOY));
  const { IPAM } = await stage.docker.getNetwork(machines.network).inspect();
  const client = IPAM?.Config?.[0]?.Gateway ?? '';
  await untilServed({ ...BLOG, 'https://blog.localhost/client': client, 'http://any.test/client': client });
  expect(await blog.succeed(DEPLOY)).toContain('No changes.');
  const listed = await blog.succeed('apps');
  for (const host of ['shop.localhost', 'blog.localhost']) expect(listed).toContain(host);
});

test("an app reaches its own web, and not the other's", async () => {
  const id = await worker.docker('ps', '--quiet', '--filter', `name=${shop.name}_web`);
  const address = await worker.docker(
    'inspect',
    '--format',
    `{{.NetworkSettings.Networks.${shop.name}.IPAddress}}`,
    id,
  );
  // Outside its overlay network, the address would follow the default route out of the test's machines.
  for (const machine of machines.all) await machine.confine(address);
  const script = `for (const host of ["web", "${address}"])
    fetch("http://" + host + ":3000", { signal: AbortSignal.timeout(10000) })
      .then((response) => response.text(), () => "unreachable").then((text) => console.log(host, text));`;
  const output = await blog.succeed(`exec web -- node -e '${script}'`);
  expect(output).toContain('web blog');
  expect(output).toContain(`${address} unreachable`);
});

test('an app without the swarm key cannot share the ports', async () => {
  await blog.configure(false);
  await blog.set({ ROUTE: 'wiki.localhost' });
  const output = await blog.run(`${DEPLOY} --cluster ${blog.name}wiki`);
  await blog.configure({});
  await blog.set({ ROUTE: 'blog.localhost' });
  expect(output).toMatch(/an app on one host cannot share it.*PORT_TAKEN/);
});

test('the first app goes without a lost request for the second', async () => {
  await during(BLOG, () => shop.succeed('down --volumes --yes'));
  expect(await at(worker).get('http://any.test')).toBe('status 503');
  expect(await manager.docker('network', 'ls')).not.toContain(shop.name);
});

test('a host that joins later gets the gateway, its table and the port holders of the removed app', async () => {
  await worker.docker('swarm', 'leave');
  await manager.docker('node', 'rm', '--force', worker.name);
  await worker.docker('system', 'prune', '--all', '--force');
  await worker.docker('volume', 'prune', '--all', '--force');
  await joinSwarm(manager, worker);
  expect(await blog.succeed(DEPLOY)).toMatch(/start +gateway +on the host two/);
  await untilServed(BLOG);
});

test('a host serves again after a power cut', async () => {
  await worker.engine.container.kill();
  await worker.engine.container.waitForExit();
  await worker.engine.container.start();
  await untilServed(BLOG);
});

test('the last app takes the gateway with it', async () => {
  await blog.succeed('down --volumes --yes');
  expect(await inventory()).not.toMatch(new RegExp(`gateway|${shop.name}|${blog.name}`));
});
