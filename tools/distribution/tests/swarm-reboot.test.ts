/**
 * Docker tries only once to start a manager's database after a boot. These tests cover the causes of a failure that
 * Rollcall removes, and the way out of the others. One race remains in Docker, so none expects that attempt to succeed.
 */
import { Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import { expectAllServing, respondingAt, SwarmApp } from './swarm-app.ts';
import { type Machine, SwarmMachines, untilHostIs, untilManagers } from './swarm-machines.ts';

const REBOOTS = 3;
/** With Docker's default of 5, the history would be full only after four updates or reboots. */
const OWN_LIMIT = '1';
const NETWORKS = ['default', 'a', 'b', 'c', 'd', 'e'];
const CALL_DATABASE = 'exec web -- /opt/rollcall/bin/busybox wget -qO- http://db:8000/starts';

const COMPOSE_FILE = `services:
  web:
    build: { dockerfile: web.Dockerfile, args: [VERSION] }
    networks: [${NETWORKS}]
    x-rollcall: { route: /, port: 3000, check: /health }
  db:
    build: { dockerfile: tools.Dockerfile }
    command: [sh, -c, "echo start >> /data/starts; exec httpd -f -p 8000 -h /data"]
    init: true
    volumes: [data:/data]
    networks: [${NETWORKS}]
volumes: { data: {} }
networks: { ${NETWORKS.map((name) => `${name}: {}`).join(', ')} }
`;

// The tests build on each other.
let stage: Stage;
let one: Machine;
let two: Machine;
let app: SwarmApp;

beforeAll(async () => {
  stage = await Stage.open('swarm-reboot');
  const machines = await SwarmMachines.start(stage, ['one', 'two'], ['two']);
  [one, two] = machines.all as [Machine, Machine];
  await one.docker('swarm', 'init', '--dispatcher-heartbeat', '30s', '--task-history-limit', OWN_LIMIT);
  app = await SwarmApp.open(stage, machines, COMPOSE_FILE);
  await app.configure(true);
  await app.succeed('deploy --watch 0');
}, 900_000);

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

const historyLimit = () =>
  one.docker('info', '--format', '{{.Swarm.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit}}');
const webTasks = async () => (await one.docker('service', 'ps', '--quiet', `${app.name}_web`)).split('\n');
const starts = async () => (await app.succeed('exec db -- cat /data/starts')).match(/start/g)?.length;

async function inspectDatabase(format: string): Promise<string> {
  const id = await one.docker('ps', '--all', '--quiet', '--filter', `volume=${app.name}_data`);
  return await one.docker('inspect', '--format', format, id);
}

/** @returns the state of the database. Docker serves its API only after its attempt to start it. */
async function reboot(): Promise<string> {
  await one.engine.container.kill();
  await one.engine.container.start();
  return await until('the engine', () => inspectDatabase('{{.State.Status}} {{.State.Error}}'));
}

async function untilServing(): Promise<void> {
  await until('the app', () => respondingAt(one), {
    accept: (names) => names.every((name) => name.startsWith('web-')),
  });
}

/** Earlier versions left the limit alone, and gave a container its first network as its mode. */
async function imitateEarlierVersion(): Promise<void> {
  await one.docker('swarm', 'update', '--task-history-limit', OWN_LIMIT);
  const { client } = one.engine;
  const old = client.getContainer(await inspectDatabase('{{.Id}}'));
  const { Name, Config, HostConfig, NetworkSettings } = await old.inspect();
  await old.remove({ force: true });
  const endpoints = Object.keys(NetworkSettings.Networks).map((name) => [name, { Aliases: ['db'] }]);
  const copy = await client.createContainer({
    ...Config,
    name: Name.slice(1),
    HostConfig: { ...HostConfig, NetworkMode: app.name },
    NetworkingConfig: { EndpointsConfig: Object.fromEntries(endpoints) },
  });
  await copy.start();
}

test('a deploy replaces the database of an earlier version once, with its data', async () => {
  await imitateEarlierVersion();
  expect(await app.succeed('deploy --watch 0')).toMatch(/replace +db .*it may not start after a reboot/);
  expect(await app.succeed('deploy')).toContain('No changes');
  expect(Number(await historyLimit())).toBeGreaterThan(REBOOTS);
  expect(await starts()).toBe(3);
});

test('a reboot deletes no task, and the database does not depend on the order of its networks', async () => {
  expect(await inspectDatabase('{{len .NetworkSettings.Networks}} {{.HostConfig.NetworkMode}}')).toBe(
    '6 docker_gwbridge',
  );
  expect(await app.succeed(CALL_DATABASE)).toContain('start');
  for (let count = 0; count < REBOOTS; count += 1) {
    const before = await webTasks();
    expect(await reboot()).not.toContain('matching network mode');
    await untilServing();
    expect(await webTasks()).toEqual(expect.arrayContaining(before));
  }
});

test('an update trims the history that the reboots have left', async () => {
  expect((await webTasks()).length).toBeGreaterThan(REBOOTS);
  await app.succeed('restart web --watch 0');
  expect((await webTasks()).length).toBeLessThanOrEqual(2);
});

/** A start that loses Docker's race leaves the container with a static address, which a task may take. */
async function takeAddressOfWeb(): Promise<void> {
  const [id, network] = [await inspectDatabase('{{.Id}}'), `${app.name}_a`];
  const web = await one.docker('ps', '--quiet', '--filter', `name=${app.name}_web`);
  const address = await one.docker(
    'inspect',
    '--format',
    `{{.NetworkSettings.Networks.${network}.IPAddress}}`,
    web,
  );
  await one.docker('network', 'disconnect', network, id);
  await one.docker('network', 'connect', '--alias', 'db', '--ip', address, network, id);
}

test('after a boot without a leader, ps reports the database, and `restart db` starts it', async () => {
  await app.succeed('restart db');
  const before = await starts();
  const token = await one.docker('swarm', 'join-token', '--quiet', 'manager');
  await two.docker('swarm', 'join', '--token', token, `${await one.address()}:2377`);
  await untilManagers(2, one);
  await two.engine.container.pause();
  try {
    expect(await reboot()).toMatch(/^exited .*network/);
  } finally {
    await two.engine.container.unpause();
  }
  await untilManagers(2, one);
  await untilHostIs('ready', one, one);
  await untilServing();
  expect(await app.succeed('ps')).toMatch(/Docker could not start it: .*retry with `rollcall restart db`/);
  expect(await app.run('upgrade')).toMatch(/runs without db.*retry with `rollcall restart db`.*exit 1/s);
  await takeAddressOfWeb();
  await app.succeed('restart db');
  expect(await starts()).toBe(Number(before) + 1);
  expect(await app.succeed(CALL_DATABASE)).toContain('start');
  await expectAllServing([one], await app.ps());
});

test("down restores the administrator's limit", async () => {
  await app.succeed('down');
  expect(await historyLimit()).toBe(OWN_LIMIT);
});
