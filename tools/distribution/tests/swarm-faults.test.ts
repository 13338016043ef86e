import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { KINDS, type RequestRecord } from '@rollcall/churn';
import { request, Stage, until, untilCalm } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { commandsBelow } from './guide.ts';
import { removeNamed } from './named.ts';
import { respondingAt, type SwarmApp } from './swarm-app.ts';
import { type Machine, untilHostIs, untilManagers, untilNothingRuns } from './swarm-machines.ts';
import { ALL, ThreeHosts } from './three-hosts.ts';

// The tests build on each other: each starts from the state that the previous one left.
let stage: Stage;
let hosts: ThreeHosts;
let one: Machine;
let two: Machine;
let three: Machine;
let app: SwarmApp;

beforeAll(async () => {
  stage = await Stage.open('swarm-faults');
  hosts = await ThreeHosts.start(stage);
  [one, two, three] = hosts.all;
  app = hosts.app;
  // This heartbeat is Docker's default.
  await hosts.deploy('5s');
}, 1_500_000);

afterAll(async () => {
  if (app) await removeNamed(stage.docker, app.name);
  await stage?.close();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') await hosts.logState();
});

async function untilReplacedAt(machine: Machine): Promise<void> {
  await until('three nodes to respond again', () => respondingAt(machine), {
    accept: (names) => names.length === 3 && names.every((name) => name.startsWith('web-')),
  });
}

/** Only requests that were at the lost host, or were sent there within 2 s, may fail, and only if they cannot be retried. */
function expectOnlyInFlight(harmed: readonly RequestRecord[], faultAt: number): void {
  expect(harmed.filter(({ kind, sentAt }) => KINDS[kind].repeatable || sentAt > faultAt + 2_000)).toEqual([]);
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

async function whileCutOff(machine: Machine, action: () => Promise<void>): Promise<void> {
  const others = hosts.all.filter((each) => each !== machine);
  const addresses = await Promise.all(others.map((each) => each.address()));
  await machine.dropping(['--source', addresses.join()], action);
  for (const each of hosts.all) await untilHostIs('ready', one, each);
}

/** Cuts off the first host while the others are under load, and expects its database to keep running only there. */
async function cutOffDatabaseHost(untilSwarmReacts: () => Promise<void>) {
  const filter = `volume=${app.name}_data`;
  const databases = () =>
    Promise.all(hosts.all.map((each) => each.docker('ps', '--quiet', '--filter', filter)));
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
    await hosts.untilAllServe();
  };
  const harmed = await hosts.harmedBy(cut, [two, three]);
  await app.succeed('deploy');
  expect(await databases()).toEqual(before);
  expect(await app.succeed('exec db -- cat /data/starts')).toBe('start\nstart\nexit 0\n');
  return { harmed, ...times };
}

/** The guide has the manager run this, because Docker's own attempt races with its cleanup of the network. */
async function runRebootJob(): Promise<void> {
  const guide = await readFile(new URL('../../../docs/guides/servers/swarm.md', import.meta.url), 'utf8');
  const lines = commandsBelow(guide, 'Start the database after a reboot').map(({ line }) => line);
  await one.engine.run('sh', '-ec', lines.join('\n'));
}

/** After an election, the state of every host is unknown until it has reported to the new leader. */
async function untilSwarmIsWhole(): Promise<void> {
  await untilManagers(3, one);
  for (const machine of hosts.all) await untilHostIs('ready', one, machine);
}

test('a link with a low MTU is reported by name', async () => {
  const rule = ['--protocol', 'udp', '--dport', '4789', '--match', 'length', '--length', '1400:'];
  expect(await two.dropping(rule, () => app.succeed('ps'))).toMatch(
    /two: small packets reach it, but large ones do not/,
  );
  await hosts.untilAllServe();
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
    await hosts.untilAllServe();
  };
  expectOnlyInFlight(await hosts.harmedBy(cut, [one, two]), cutAt);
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
    await hosts.untilAllServe();
    expect(await app.succeed('ps')).toContain('three: it has missed a deploy');
    await app.succeed('deploy');
  };
  expectOnlyInFlight(await hosts.harmedBy(kill, [one, two]), killedAt);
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
    await hosts.untilAllServe();
  };
  expectOnlyInFlight(await hosts.harmedBy(reboot, [two, three]), killedAt);
  await runRebootJob();
  await until('the database', () => app.run('exec db -- cat /data/starts'), {
    accept: (output) => output === 'start\nstart\nexit 0\n',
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
    await hosts.rebuild('rollcall/haproxy');
    await untilHostIs('down', one, three);
    await untilReplacedAt(one);
    expect(await app.succeed('upgrade --watch 1')).toContain("the host three lacks the balancers' new image");
  });
  await untilNothingRuns(three);
  await expect(request(three.url)).rejects.toThrow(/ECONNRE|hang up/);
  expect(await app.succeed('deploy')).toContain('added three to the cluster');
  await hosts.untilAllServe();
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

test('a database whose host boots without a Swarm leader is reported by ps, and started by `restart db`', async () => {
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
  await hosts.untilAllServe();
  expect(await app.succeed('ps')).toMatch(/Docker could not start it: .*retry with `rollcall restart db`/);
  await app.succeed('restart db');
  expect(await app.succeed('exec db -- cat /data/starts')).toBe(`start\n${starts}`);
  await app.succeed('deploy');
});

test('down finishes while a host is down', async () => {
  await three.engine.container.kill();
  await untilHostIs('down', one, three);
  for (const machine of [one, two]) await untilHostIs('ready', one, machine);
  expect(await app.succeed('down')).toContain('the host three is down');
  for (const machine of [one, two]) await untilNothingRuns(machine);
});
