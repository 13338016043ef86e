/** Docker tries only once to start a manager's database after a boot. This covers the way out of a failure. */
import { Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeNamed } from './named.ts';
import { expectAllServing, respondingAt, SwarmApp } from './swarm-app.ts';
import { type Machine, SwarmMachines, untilHostIs, untilManagers } from './swarm-machines.ts';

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

let stage: Stage;
let one: Machine;
let two: Machine;
let app: SwarmApp;

beforeAll(async () => {
  stage = await Stage.open('swarm-reboot');
  const machines = await SwarmMachines.start(stage, ['one', 'two'], ['two']);
  [one, two] = machines.all as [Machine, Machine];
  await one.docker('swarm', 'init', '--dispatcher-heartbeat', '30s');
  app = await SwarmApp.open(stage, machines, COMPOSE_FILE);
  await app.configure(true);
  await app.succeed('deploy --watch 0');
}, 900_000);

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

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
