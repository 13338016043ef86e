/** Small apps that take turns on one Swarm of two hosts. */
import { setTimeout as pause } from 'node:timers/promises';
import { request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { removeNamed } from './named.ts';
import { SwarmApp, WEB_ONLY } from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines, untilHostIs } from './swarm-machines.ts';
import { WebhookInbox } from './webhook-inbox.ts';

/** A file makes the runs of one node wait. */
const JOB = `services:
  report:
    image: rollcall/webapp
    command: [sh, -c, "echo version \${VERSION}; while [ -e /tmp/hold ]; do touch /tmp/held; sleep 0.2; done"]
    x-rollcall: { schedule: "*/5 * * * * *" }
`;

const UPLOADS = `services:
  web:
    image: rollcall/webapp
    scale: 2
    x-rollcall: { route: /, port: 3000, check: /health }
volumes: { uploads: {} }
`;

/** It has no health check, and responds with 503 to its first requests. */
const BOOTING = `services:
  web:
    build: { dockerfile: tools.Dockerfile }
    scale: 2
    command:
      - /opt/rollcall/bin/node
      - -e
      - "let left = \${BOOT_REQUESTS}; http.createServer((_, r) => r.writeHead(left-- > 0 ? 503 : 200).end()).listen(3000)"
    x-rollcall: { route: /, port: 3000 }
`;

let stage: Stage;
let machines: SwarmMachines;
let manager: Machine;
let worker: Machine;

beforeAll(async () => {
  stage = await Stage.open('swarm-features');
  machines = await SwarmMachines.start(stage, ['one', 'two']);
  [manager, worker] = machines.all as [Machine, Machine];
  await formSwarm(manager, worker);
});

afterAll(() => stage?.close());

async function openApp(composeFile: string): Promise<SwarmApp> {
  const app = await SwarmApp.open(stage, machines, composeFile);
  onTestFinished(async () => {
    await app.run('down --volumes --yes');
    await removeNamed(stage.docker, app.name);
  });
  await app.configure({});
  return app;
}

test('on a Swarm, a job runs on the manager, and a deploy lets its run finish', async () => {
  const app = await openApp(JOB);
  expect(await app.succeed('deploy --watch 0')).toContain('it has a schedule');
  expect((await app.ps()).hostsOf('report')).toEqual(['one']);

  await app.succeed("exec report -- sh -c 'touch /tmp/hold; until [ -e /tmp/held ]; do sleep 0.2; done'");
  await app.set({ VERSION: '2' });
  const deploying = app.succeed('deploy --watch 0');
  const markers = async () => (await manager.docker('ps', '-aq', '--filter', 'name=renamed')).trim();
  await Promise.race([deploying, until('the old node to leave', markers, { accept: Boolean })]);
  expect(await app.succeed('ps --json')).toMatch(/"leaving": ?\[/);
  expect(await app.succeed('logs report')).not.toContain('version 2');
  await manager.docker('exec', `${app.name}-report1`, 'rm', '/tmp/hold');
  await deploying;
  expect(await markers()).toBe('');

  expect(await app.succeed('jobs report --run')).toContain('succeeded');
  expect(await app.succeed('logs report')).toContain('version 2');
  expect(await app.succeed('jobs report')).not.toMatch(/interrupted|failed|Problems/);
}, 1_500_000);

test("the uploads of a Swarm's tasks are marked, and move into a new volume from every host", async () => {
  const app = await openApp(UPLOADS);
  await app.succeed('deploy --watch 0');
  for (const [index, machine] of machines.all.entries()) {
    const task = await machine.docker(
      'ps',
      '-q',
      '-f',
      'label=rollcall.service=web',
      '-f',
      'label=rollcall.role',
    );
    await machine.docker(
      'exec',
      '-u0',
      task.trim(),
      'sh',
      '-c',
      `mkdir /uploads; echo photo${index} > /uploads/${index}.jpg`,
    );
  }
  expect(await app.succeed('restart web --dry-run')).toContain(
    'web loses the data outside its volumes: files in /uploads',
  );

  await app.configure({}, { services: { web: { volumes: ['uploads:/uploads'] } } });
  expect(await app.succeed('deploy --watch 0')).not.toContain('loses');
  expect(await app.succeed('exec web -- cat /uploads/0.jpg /uploads/1.jpg')).toContain('photo0\nphoto1\n');
}, 1_500_000);

test('on a Swarm, the files of replaced tasks on every host and of a plain container can be downloaded', async () => {
  const app = await openApp(UPLOADS);
  const store = {
    image: 'rollcall/webapp',
    entrypoint: ['sh', '-c', 'trap exit TERM; echo rows > /tmp/state; sleep 86400 & wait'],
    healthcheck: { disable: true },
    'x-rollcall': { plain: true },
  };
  const deploy = async (VERSION: string) => {
    const environment = { VERSION };
    await app.configure({}, { services: { web: { environment }, store: { ...store, environment } } });
    await app.succeed('deploy --watch 0');
  };
  await deploy('1');
  for (const machine of machines.all) {
    const filters = ['-f', 'label=rollcall.service=web', '-f', 'label=rollcall.role'];
    const task = (await machine.docker('ps', '-q', ...filters)).trim();
    await machine.docker('exec', task, 'sh', '-c', `echo ${machine.name} > /tmp/state`);
  }
  await deploy('2');

  const contents: string[] = [];
  for (const [id] of (await app.succeed('files')).matchAll(/^[\da-z]{12}(?= +(web|store) )/gm)) {
    const output = await app.succeed(`files ${id} -o files.tar --force && tar -xOf files.tar tmp/state`);
    contents.push(/^(\w+)\nexit 0/m.exec(output)?.[1] ?? output);
  }
  expect(contents.sort()).toEqual(['one', 'rows', 'two']);
}, 1_500_000);

test('on a Swarm, commands cause no alerts, and a lost host is one problem until it returns', async () => {
  const [app, inbox] = await Promise.all([openApp(WEB_ONLY), WebhookInbox.open(stage)]);
  await app.configure(
    {},
    { cluster: { notify: { url: inbox.url, heartbeat: inbox.url, resources: false, interval: '2s' } } },
  );
  for (const VERSION of ['1', '2']) {
    await app.set({ VERSION });
    await app.succeed('deploy --watch 0');
    await inbox.expect(/^succeeded deploy: The deploy of web finished/);
  }
  expect((await app.ps()).hostsOf('monitor')).toEqual(['one']);
  await app.succeed('drain --host two');
  await inbox.expectSilence();
  await app.succeed('drain --host two --undo');

  await worker.dropping(['--source', await manager.address()], async () => {
    await inbox.expect(/^firing host: 1 of 2 hosts is down: two.$/);
    await untilHostIs('down', manager, worker);
    await app.succeed('scale 1');
    await inbox.expectSilence();
    expect(await app.succeed('ps')).toMatch(/Problems\n {2}1 of 2 hosts is down: two.*\n {4}two: it is down/);
  });
  await inbox.expect(/^resolved host/);
  await app.succeed('down --yes');
  await inbox.expect();
}, 1_800_000);

test('the history covers both hosts, also after their balancers were replaced', async () => {
  const app = await openApp(UPLOADS);
  await app.succeed('deploy --watch 0');
  for (const { url } of machines.all) for (let count = 0; count < 200; count++) await request(url);
  const history = () => pause(10_000).then(() => app.succeed('stats --since 1h'));
  await until('both nodes in the history', history, {
    accept: (text) => text.match(/^web \S+ +memory/gm)?.length === 2,
    limitMs: 300_000,
  });
  await app.configure({}, { cluster: { 'balancer-env': { ROLLCALL_STICKY: 'off' } } });
  await app.succeed('deploy --watch 0');
  // A deploy sends requests of its own.
  expect(await history()).toMatch(
    /web +requests .* 40\d in total.*\nserver +CPU.*\nhost of .*runs release 1/s,
  );
  expect((await app.succeed('stats')).match(/ web +[\d.]+% +\d+ MiB/g)).toHaveLength(2);
}, 1_500_000);

test('on a Swarm, no client sees an app without a health check boot', async () => {
  const app = await openApp(BOOTING);
  await app.set({ BOOT_REQUESTS: '0' });
  await app.succeed('deploy --watch 0');
  await app.set({ BOOT_REQUESTS: '100' });
  let isDeploying = true;
  const deploying = app.run('deploy --watch 1').finally(() => (isDeploying = false));
  const statuses = new Set();
  while (isDeploying) {
    for (const { url } of machines.all) statuses.add((await request(url)).status);
    await pause(20);
  }
  expect(await deploying).toMatch(/replace +web.*exit 0\n$/s);
  expect([...statuses]).toEqual([200]);
  expect(await app.succeed('deploy --dry-run')).not.toContain('replace');
}, 1_500_000);
