/** An app grows from one server to three, and lives through their faults. */
import { cpus, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { isHarmed, KINDS, type RequestRecord } from '@rollcall/churn';
import { AcmeServer, hostImage, request, Stage, until } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { registryOptions } from './registry.ts';
import { certificateAt, requestsDuring, respondingAt, SwarmApp } from './swarm-app.ts';
import { joinSwarm, type Machine, SwarmMachines, untilHostIs, untilManagers } from './swarm-machines.ts';

const ALL = ['one', 'three', 'two'];

const withHealthCheck = (command: string) => ({ services: { web: { healthcheck: { test: command } } } });

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let machines: SwarmMachines;
let one: Machine;
let two: Machine;
let three: Machine;
let app: SwarmApp;

beforeAll(async () => {
  stage = await Stage.open('swarm-faults');
  machines = await SwarmMachines.start(stage, ['one', 'two', 'three'], ['three']);
  [one, two, three] = machines.all as [Machine, Machine, Machine];
  app = await SwarmApp.open(stage, machines);
  await app.set({ NODES: '3' });
});

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  const script = 'docker node ls; docker service ps --no-trunc $(docker service ls --quiet)';
  console.log(await one.engine.run('sh', '-c', script).catch(String), await app.run('ps'));
});

async function harmedBy(change: () => Promise<unknown>, entries = machines.all): Promise<RequestRecord[]> {
  const requests = await requestsDuring(entries, change);
  console.log(`${requests.filter(isHarmed).length} of ${requests.length} requests harmed`);
  return requests.filter(isHarmed);
}

async function untilAllServe(): Promise<void> {
  await until('every host to serve from every node', async () => {
    const nodes = (await app.ps())
      .nodes('web')
      .map(({ node }) => node)
      .sort();
    expect(nodes).toHaveLength(3);
    for (const machine of machines.all) expect(await respondingAt(machine)).toEqual(nodes);
    return true;
  });
}

async function untilReplacedAt(machine: Machine): Promise<void> {
  await until('three nodes to respond again', () => respondingAt(machine), {
    accept: (names) => names.length === 3 && names.every((name) => name.startsWith('web-')),
  });
}

/** Only requests that were at the lost host, or were sent there within 2 s, may fail, and only if they cannot be retried. */
function expectOnlyInFlight(harmed: readonly RequestRecord[], faultAt: number): void {
  expect(harmed.filter(({ kind, sentAt }) => KINDS[kind].repeatable || sentAt > faultAt + 2_000)).toEqual([]);
}

/** All hosts share this machine, and a balancer on an overloaded one waits 5 s for a heartbeat instead of 1.1 s. */
async function untilCalm(): Promise<void> {
  await until('the load average to fall', loadavg, { accept: ([load = 0]) => load < 2 * cpus().length });
}

/** Reads from the balancers' histories when they took a node out of rotation. */
async function expectOutOfRotation(
  node: string,
  faultAt: number,
  entries: readonly Machine[],
): Promise<void> {
  for (const machine of entries) {
    const balancer = await machine.docker('ps', '--quiet', '--filter', 'label=rollcall.prefix=ha');
    const history = JSON.parse(await machine.docker('exec', balancer, 'cat', '/run/rollcall/stories.json'));
    const events: { at: string; what: string }[] = history[node] ?? [];
    const sinceApplied = events.slice(
      events.findLastIndex(({ what }) => what === 'applied' || what === 'returned') + 1,
    );
    // Gossip may report the failure before the heartbeats time out.
    const removal = sinceApplied.find(({ what }) => what === 'unreachable' || what === 'gone');
    const ms = Date.parse(removal?.at ?? '') - faultAt;
    console.log(`out of rotation at ${machine.name} after ${ms} ms`);
    expect.soft(ms, JSON.stringify(events)).toBeLessThan(2_000);
  }
}

/** Gives one of Rollcall's images on the manager another layer. */
async function rebuild(image: string): Promise<void> {
  await one.engine.container.writeFiles({
    '/context/Dockerfile': `FROM ${image}\nCOPY Dockerfile /opt/newer-${randomLetters()}\n`,
  });
  await one.docker('build', '--quiet', '--tag', image, '/context');
}

async function whileCutOff(machine: Machine, action: () => Promise<void>): Promise<void> {
  const others = machines.all.filter((each) => each !== machine);
  const addresses = await Promise.all(others.map((each) => each.address()));
  await machine.dropping(['--source', addresses.join()], action);
  for (const each of machines.all) await untilHostIs('ready', one, each);
}

/** Cuts off the first host while the others are under load, and expects its database to keep running only there. */
async function cutOffDatabaseHost(untilSwarmReacts: () => Promise<void>) {
  const filter = `volume=${app.name}_data`;
  const databases = () =>
    Promise.all(machines.all.map((each) => each.docker('ps', '--quiet', '--filter', filter)));
  const before = await databases();
  expect(before).toEqual([expect.stringMatching(/^\w+$/), '', '']);
  await untilCalm();
  const times = { cutAt: 0, restoredAt: 0 };
  const cut = async () => {
    await whileCutOff(one, async () => {
      times.cutAt = Date.now();
      await untilSwarmReacts();
      expect(await databases()).toEqual(before);
      times.restoredAt = Date.now();
    });
    await untilAllServe();
  };
  const harmed = await harmedBy(cut, [two, three]);
  await app.succeed('deploy');
  expect(await databases()).toEqual(before);
  expect(await app.succeed('exec db -- cat /data/starts')).toBe('start\nstart\nstart\nexit 0\n');
  return { harmed, ...times };
}

/** After an election, the state of every host is unknown until it has reported to the new leader. */
async function untilSwarmIsWhole(): Promise<void> {
  await untilManagers(3, one);
  for (const machine of machines.all) await untilHostIs('ready', one, machine);
}

async function untilNothingRuns(machine: Machine): Promise<void> {
  await until(`no container on ${machine.name}`, () => machine.docker('ps', '--format', '{{.Names}}'), {
    accept: (names) => names === '',
  });
}

test('a cluster moves from one host to a Swarm with its data and certificate', async () => {
  await app.configure(false);
  await app.succeed('deploy');
  const certificate = await until('a certificate', () => certificateAt(one));
  await one.docker('swarm', 'init');
  await joinSwarm(one, two);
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
  expect(await harmedBy(joinAndDeploy, [one, two])).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
  await untilAllServe();
});

test('a deploy, a rollback, a restart and scaling lose no request', async () => {
  await app.configure({}, withHealthCheck('test "$$VERSION in $$PWD" = "2 in /app"'));
  await app.set({ VERSION: '2' });
  const harmed = await harmedBy(async () => {
    for (const line of ['deploy', 'rollback --watch 1', 'restart web --watch 1', 'scale 5', 'scale 3'])
      await app.succeed(line);
  });
  expect(harmed).toEqual([]);
  expect((await app.ps()).nodes('web').map(({ container }) => container?.release)).toEqual([1, 1, 1]);
  await app.configure({});
  await app.set({ VERSION: '1' });
});

test('a version that crashes is rolled back', async () => {
  await app.set({ WEB_COMMAND: 'node --no-such-option' });
  const harmed = await harmedBy(async () => {
    expect(await app.run('deploy')).toMatch(/rolled back.*The app runs release 1.*exit 1/s);
  });
  expect(harmed).toEqual([]);
  await app.set({ WEB_COMMAND: '' });
});

test('a version that fails a custom health check replaces no node', async () => {
  const names = async () =>
    (await app.ps())
      .nodes('web')
      .map(({ node }) => node)
      .sort();
  const before = await names();
  await app.configure({}, withHealthCheck('echo "version $$VERSION in $$PWD"; false'));
  const harmed = await harmedBy(async () => {
    const output = await app.run('deploy --ready-limit 20');
    // Two nodes are replaced first, so at least one of them is on another host.
    expect(output).toMatch(/(: its health check fails: version 1 in \/app\n.*){2}rolled back.*exit 1/s);
  }).finally(() => app.configure({}));
  expect(harmed).toEqual([]);
  expect(await names()).toEqual(before);
});

test('an interrupted deploy of a version that never becomes ready loses no request', async () => {
  await app.set({ WEB_COMMAND: 'sleep 600' });
  const isUpdating = async () => (await app.ps()).nodes('web').length > 3;
  const harmed = await harmedBy(async () => {
    await app.interruptDeploy('SIGINT', isUpdating);
    await untilAllServe();
    await app.interruptDeploy('SIGKILL', isUpdating);
    expect(await app.run('scale 4')).toMatch(/Swarm is still updating.*exit 1/s);
    expect(await app.run('deploy --ready-limit 20')).toMatch(/rolled back.*The app runs release 1.*exit 1/s);
  });
  expect(harmed).toEqual([]);
  await app.set({ WEB_COMMAND: '' });
});

test('an upgrade loses no request', async () => {
  const upgradable = async () => {
    const overview = await app.ps();
    return [...overview.nodes(null), ...overview.nodes('worker')];
  };
  const before = (await upgradable()).map(({ node }) => node);
  for (const image of ['rollcall/haproxy', 'rollcall/runtime']) await rebuild(image);
  expect(await harmedBy(() => app.succeed('upgrade --watch 1'))).toEqual([]);
  const after = await upgradable();
  expect(after.filter(({ node }) => before.includes(node))).toEqual([]);
});

test('a host is drained and taken back without a lost request', async () => {
  const harmed = await harmedBy(async () => {
    await app.succeed('drain --host two');
    expect((await app.ps()).hostsOf('web')).not.toContain('two');
    await app.succeed('drain --host two --undo');
  });
  expect(harmed).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
});

test('a link with a low MTU is reported by name', async () => {
  const rule = ['--protocol', 'udp', '--dport', '4789', '--match', 'length', '--length', '1400:'];
  expect(await two.dropping(rule, () => app.succeed('ps'))).toMatch(
    /two: small packets reach it, but large ones do not/,
  );
  await untilAllServe();
});

test('a host that is cut off costs only its requests in flight, blocks no command, and returns', async () => {
  const node = (await app.ps()).nodeOn(three, 'web');
  await untilCalm();
  let cutAt = 0;
  const cut = async () => {
    await whileCutOff(three, async () => {
      cutAt = Date.now();
      // The commands would keep the machine busy, which delays the balancers' verdict.
      await sleep(2_000);
      for (const line of ['ps', 'logs', 'why /']) await app.succeed(line);
      await untilHostIs('down', one, three);
      await expectOutOfRotation(node, cutAt, [one, two]);
      expect(await app.succeed('ps')).toContain('three: it is down');
      await untilReplacedAt(one);
    });
    await untilAllServe();
  };
  expectOnlyInFlight(await harmedBy(cut, [one, two]), cutAt);
  await app.succeed('deploy');
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
});

test('a host that is killed costs only its requests in flight, blocks no command, misses a deploy, and returns', async () => {
  const node = (await app.ps()).nodeOn(three, 'web');
  await untilCalm();
  let killedAt = 0;
  const kill = async () => {
    await three.engine.container.kill();
    killedAt = Date.now();
    await untilHostIs('down', one, three);
    await expectOutOfRotation(node, killedAt, [one, two]);
    await app.set({ VERSION: '3' });
    expect(await app.succeed('deploy --watch 1')).toContain('the host three is down');
    expect(await app.succeed('releases')).toMatch(/^RELEASE/m);
    const survivor = (await app.ps()).nodeOn(two, 'web');
    const onSurvivor = [`exec ${survivor} -- true`, `drain ${survivor}`, `drain ${survivor} --undo`];
    for (const line of [...onSurvivor, 'run web -- true', 'maintenance web --undo', 'scale 4', 'scale 3'])
      await app.succeed(line);
    for (const line of ['rollback', 'deploy']) await app.succeed(`${line} --watch 0`);
    await three.engine.container.start();
    await untilAllServe();
    expect(await app.succeed('ps')).toContain('three: it has missed a deploy');
    await app.succeed('deploy');
  };
  expectOnlyInFlight(await harmedBy(kill, [one, two]), killedAt);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
});

test('the other hosts serve while the manager is down, and its database starts once when it returns', async () => {
  let killedAt = 0;
  const reboot = async () => {
    await one.engine.container.kill();
    killedAt = Date.now();
    // This is longer than the other hosts wait for the manager's heartbeats.
    await sleep(20_000);
    await one.engine.container.start();
    await untilAllServe();
  };
  expectOnlyInFlight(await harmedBy(reboot, [two, three]), killedAt);
  await until('the database', () => app.run('exec db -- cat /data/starts'), {
    accept: (output) => output === 'start\nstart\nstart\nexit 0\n',
  });
});

test('the other hosts serve while the only manager is cut off, and its database never runs twice', async () => {
  const { harmed, cutAt, restoredAt } = await cutOffDatabaseHost(async () => {
    for (const machine of [two, three]) await untilHostIs('down', one, machine);
    await untilReplacedAt(one);
  });
  // The manager took the other hosts for dead, so Swarm stops their tasks when it returns. Recovery has taken
  // from 3 to 72 s.
  const isAtRestart = ({ sentAt }: RequestRecord) =>
    sentAt > restoredAt - 2_000 && sentAt < restoredAt + 120_000;
  expectOnlyInFlight(
    harmed.filter((request) => !isAtRestart(request)),
    cutAt,
  );
});

test("a host that has missed the balancers' image refuses clients until the next deploy", async () => {
  await whileCutOff(three, async () => {
    await rebuild('rollcall/haproxy');
    await untilHostIs('down', one, three);
    await untilReplacedAt(one);
    expect(await app.succeed('upgrade --watch 1')).toContain("the host three lacks the balancers' new image");
  });
  await untilNothingRuns(three);
  await expect(request(three.url)).rejects.toThrow(/ECONNRE|hang up/);
  expect(await app.succeed('deploy')).toContain('added three to the cluster');
  await untilAllServe();
});

test('with three managers, the first is cut off and returns at the cost of its requests in flight', async () => {
  // They stay managers for the remaining tests, because Docker can hang when it demotes its leader.
  await one.docker('node', 'promote', 'two', 'three');
  await untilSwarmIsWhole();
  const { harmed, cutAt } = await cutOffDatabaseHost(async () => {
    await untilHostIs('down', two, one);
    await untilReplacedAt(two);
  });
  expectOnlyInFlight(harmed, cutAt);
});

test('a database whose host boots without a Swarm leader stays stopped, and ps explains how to start it', async () => {
  await untilSwarmIsWhole();
  const starts = await app.succeed('exec db -- cat /data/starts');
  // The others are only paused, because containers that restart together may swap addresses.
  const others = [two, three].map(({ engine }) => engine.container);
  await Promise.all(others.map((each) => each.pause()));
  try {
    await one.engine.container.kill();
    await one.engine.container.start();
    await until('Docker to give up on the database', async () => {
      const id = await one.docker('ps', '--all', '--quiet', '--filter', `volume=${app.name}_data`);
      return (await one.docker('inspect', '--format', '{{.State.Error}}', id)) !== '';
    });
    const containers = await one.docker('ps', '--all', '--quiet');
    for (const command of ['ps', 'up', 'deploy', 'down'])
      expect(await app.run(command)).toMatch(
        /cannot read the Swarm .*ENGINE_FAILED.*half of its managers.*exit 1/s,
      );
    expect(await one.docker('ps', '--all', '--quiet')).toBe(containers);
  } finally {
    await Promise.all(others.map((each) => each.unpause()));
  }
  await untilSwarmIsWhole();
  await untilAllServe();
  expect(await app.succeed('ps')).toMatch(/Docker could not start it: .*retry with `rollcall restart db`/);
  await app.succeed('restart db');
  expect(await app.succeed('exec db -- cat /data/starts')).toBe(`start\n${starts}`);
  await app.succeed('deploy');
});

test('every host serves the certificate of a CA that validates at only one of them', async () => {
  const ca = await AcmeServer.start({ stage, network: machines.network });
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
  expect(new Set(await Promise.all(machines.all.map((each) => certificateAt(each, host)))).size).toBe(1);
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
  expect(await harmedBy(() => app.succeed('deploy --watch 1'))).toEqual([]);
  expect((await app.ps()).hostsOf('web')).toEqual(ALL);
  for (const machine of machines.all) {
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
  await rebuild('rollcall/haproxy');
  expect(await harmedBy(() => app.succeed('upgrade --watch 1'), [one])).toEqual([]);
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
  await untilSwarmIsWhole();
  await app.logInTo(one);
  await app.configure({ mtu: 1400 }, { cluster: { host: undefined } });
  expect(await app.succeed('deploy')).toMatch(/add the host two.*first-token.*runs release 1/s);
  await untilAllServe();
  await app.set({ VERSION: '5' });
  expect(await harmedBy(() => app.succeed('deploy --watch 1'))).toEqual([]);
  const overview = await app.ps();
  expect(overview.hostsOf('web')).toEqual(ALL);
  expect(await app.succeed(`exec ${overview.nodeOn(two, 'web')} -- printenv VERSION`)).toBe('5\nexit 0\n');
  // VXLAN takes 50 bytes.
  expect(await app.succeed('exec web -- sh -c "cat /sys/class/net/*/mtu"')).toMatch(/^1350$/m);
});

test('down finishes while a host is down', async () => {
  await three.engine.container.kill();
  await untilHostIs('down', one, three);
  for (const machine of [one, two]) await untilHostIs('ready', one, machine);
  expect(await app.succeed('down')).toContain('the host three is down');
  for (const machine of [one, two]) await untilNothingRuns(machine);
});
