/** What the commands send to an app's monitor. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { APPS, type App } from './apps.ts';
import { MemoryNodes } from './memory-nodes.ts';
import { type Checkout, Simulation } from './simulation.ts';

/** Without a webhook, no command posts anything itself. */
class Monitored extends Simulation {
  heartbeat = 'https://heartbeat.test/1';

  protected override checkOut(line: string): Checkout {
    const checkout = super.checkOut(line);
    return {
      ...checkout,
      file: { ...checkout.file, 'x-rollcall': { notify: { heartbeat: this.heartbeat } } },
    };
  }
}

const { exec } = MemoryNodes.prototype;
let requests: {
  quietSeconds?: number;
  unaffected?: string[];
  event?: { text: string };
  expected?: { services: object[] };
}[];
let response: object;

beforeEach(() => {
  requests = [];
  response = { status: { problems: [], backups: [], undelivered: 0 } };
  vi.spyOn(MemoryNodes.prototype, 'exec').mockImplementation(function (this: MemoryNodes, id, command) {
    if (!command[0]?.endsWith('/monitor')) return exec.call(this, id, command);
    requests.push(JSON.parse(command[1] ?? ''));
    return { exitCode: 0, stdout: JSON.stringify(response), stderr: '' };
  });
});
afterEach(() => void vi.restoreAllMocks());

async function deployed(app: App = APPS['a web app that needs a database']): Promise<Monitored> {
  const simulation = new Monitored(app);
  await simulation.succeed('deploy 1');
  requests = [];
  return simulation;
}

const quietTimes = () => requests.flatMap(({ quietSeconds }) => quietSeconds ?? []).join();

it('an app without a monitor sends no request', async () => {
  await (await Simulation.deployed(APPS['a web app with a migration'])).succeed('ps');
  expect(requests).toEqual([]);
});

it('only a change of the release is announced, and none replaces the monitor', async () => {
  const simulation = await deployed(APPS['a web app with a migration']);
  const { id } = simulation.host.get('shop-monitor1');
  for (const line of [
    'deploy 1',
    'deploy 2 --dry-run',
    'deploy 2',
    'deploy errors',
    'restart web',
    'scale 3',
    'rollback',
  ])
    await simulation.run({ line });
  expect(requests.flatMap(({ event }) => event?.text ?? [])).toEqual([
    'The deploy of web finished. The app runs release 2.',
    'The deploy of web was rolled back: the new nodes responded with errors. A migration ran, and was not reverted. The app runs release 2.',
    'The rollback of web finished. The app runs release 1.',
  ]);
  expect(simulation.host.get('shop-monitor1').id).toBe(id);
});

it('a new configuration replaces the monitor without a warning about its volume', async () => {
  const simulation = await deployed();
  simulation.heartbeat += '2';
  simulation.transcript = '';
  await simulation.succeed('deploy 1');
  expect(simulation.transcript).toMatch(/replace +monitor/);
  expect(simulation.transcript.match(/Warning.*/g)).toEqual(['Warning: the heartbeat goes to another URL.']);
  expect(simulation.transcript).not.toMatch(/volume|heartbeat\.test/);
});

it('a long deploy renews its quiet time', async () => {
  await (await deployed()).succeed('deploy 2 --watch 70');
  expect(quietTimes()).toMatch(/^(90,){3,}0$/);
});

it('a database keeps its alerts during commands that stop no plain container', async () => {
  const simulation = await deployed((version) => ({
    ...APPS['a web app with a migration'](version),
    db: { image: 'postgres:17' },
    client: { image: 'postgres:17', depends_on: { web: { condition: 'service_started' } } },
  }));
  const { id } = simulation.host.get('shop-db1');
  const unaffectedBy = async (line: string) => {
    requests = [];
    await simulation.succeed(line);
    return [...new Set(requests.filter((each) => each.quietSeconds).map((each) => `${each.unaffected}`))];
  };
  for (const line of ['deploy 2 --watch 70', 'restart web', 'rollback'])
    expect(await unaffectedBy(line), line).toEqual([id]);
  for (const line of ['restart db', 'restart client']) expect(await unaffectedBy(line), line).toEqual(['']);
});

it.each([
  [{ network_mode: 'host' }, 'db is not monitored'],
  [{ expose: ['3306'] }, 'when db exits, but not when it hangs'],
  [{ expose: ['5432'], healthcheck: { test: ['CMD', 'true'] } }, 'ports of db, but not its healthcheck'],
])('only the deploy that creates a container with %j reports what is not monitored', async (keys, note) => {
  const simulation = await deployed((version) => ({
    ...APPS['a web app with a migration'](version),
    db: { image: 'postgres:17', ...keys },
  }));
  await simulation.succeed('deploy 2');
  expect(simulation.transcript.split(note)).toHaveLength(2);
});

it("the quiet time is over before the wait for a worker's last job", async () => {
  await (await deployed(APPS['a web app with a busy worker'])).succeed('deploy 2');
  expect(quietTimes()).toBe('90,0');
});

it('a stopped database is still expected, and a service with 0 nodes is not', async () => {
  const simulation = await deployed(APPS['a database that always restarts']);
  simulation.host.stop(simulation.host.get('shop-db1').id);
  await simulation.succeed('scale 0 --service idle');
  expect(requests.at(-1)?.expected?.services).toMatchObject([
    { service: 'db', containers: [{ name: 'shop-db1' }] },
  ]);
});

it('a pruned database and a pruned node stay expected, until a command removes them', async () => {
  const simulation = await deployed((version) => ({
    api: { image: `app:${version}`, deploy: { replicas: 2 }, 'x-rollcall': { port: 80 } },
    db: { image: 'postgres:17' },
  }));
  const expectedAfter = async (line: string) => {
    await simulation.succeed(line);
    const { expected } = requests.at(-1) ?? {};
    response = { status: { problems: [], backups: [], undelivered: 0, expected } };
    return expected?.services;
  };
  await expectedAfter('deploy 1');
  for (const name of ['shop-db1', 'shop-api1']) simulation.host.remove(simulation.host.get(name).id);
  expect(await expectedAfter('restart api')).toMatchObject([{ nodes: { length: 2 } }, { service: 'db' }]);
  expect(await expectedAfter('scale 1 --service api')).toMatchObject([
    { nodes: { length: 1 } },
    { service: 'db' },
  ]);
});

it('ps reports a monitor that an interrupted deploy has left without a list', async () => {
  const simulation = await deployed();
  response = {
    status: { problems: [], backups: [], undelivered: 0, expected: { services: [], balancers: [] } },
  };
  expect((await simulation.succeed('ps')).stdout).toContain('monitor1: it watches nothing yet');
});

it('a broken monitor is a warning in a deploy, and a problem in ps', async () => {
  const simulation = await deployed();
  response = { error: 'broken' };
  await simulation.succeed('deploy 2');
  expect(simulation.transcript).toContain('Warning: the monitor did not respond');
  expect((await simulation.succeed('ps')).stdout).toContain('The monitor is not responding');
});

it("ps --json has an alert once, with its container's problem, and the last backups", async () => {
  const simulation = await deployed();
  simulation.host.stop(simulation.host.get('shop-db1').id);
  const problems = [{ kind: 'down', subject: 'db', text: 'db is down.', since: 0 }];
  response = { status: { problems, backups: [{ service: 'backup-db' }], undelivered: 0 } };
  const overview = JSON.parse((await simulation.succeed('ps --json')).stdout);
  const details = [expect.stringMatching(/^db1: .*rollcall restart db/)];
  expect(overview.problems.filter(({ node }: { node: string }) => node.startsWith('db'))).toEqual([
    {
      node: 'db',
      problem: 'db is down.',
      alert: { kind: 'down', since: '1970-01-01T00:00:00.000Z', details },
    },
  ]);
  expect(overview.backups).toEqual([{ service: 'backup-db', succeededAt: null }]);
});
