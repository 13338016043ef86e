/** An app has its database in its container, and gets a volume for it in version 3. */
import { expect, it } from 'vitest';
import { APPS, CLUSTER } from './apps.ts';
import { crashesOf } from './explorer.ts';
import { Simulation } from './simulation.ts';

const DATABASE = 'SQLite format 3\0rows';
const MOVE = 'deploy 3 --yes';

async function withData(): Promise<Simulation> {
  const simulation = await Simulation.deployed((version) => {
    const { volumes, ...store } = APPS['a node with a named volume'](version).store;
    return { store: { ...store, ...(version === '3' && { volumes }) } };
  });
  for (const { id, files } of nodesOf(simulation))
    simulation.host.update(id, { files: { ...files, '/data/db': DATABASE } });
  simulation.host.datasets = [{ cluster: CLUSTER, files: { store: { '/data/db': DATABASE } } }];
  return simulation;
}

const nodesOf = ({ host }: Simulation) => host.all.filter(({ desired }) => desired?.spec.service === 'store');

/** The database that each running node sees. */
function served(simulation: Simulation) {
  return nodesOf(simulation)
    .filter(({ state }) => state === 'running')
    .map(({ files, mounts: [mount] }) =>
      mount ? simulation.host.volumes.get(mount.source)?.['/db'] : files['/data/db'],
    );
}

async function expectRecovery(simulation: Simulation): Promise<void> {
  expect(served(simulation), simulation.transcript).not.toContain(undefined);
  await simulation.succeed(MOVE);
  expect(served(simulation), simulation.transcript).toEqual([DATABASE]);
}

it('moves it despite a kill, a reboot, a failure or a lost reply at any call', async () => {
  const start = await withData();
  const { histories, calls } = await crashesOf(start.fork(), { line: MOVE });
  for (const after of calls.keys()) {
    for (const kind of ['failure', 'lost reply'] as const) {
      const simulation = start.fork();
      await simulation.run({ line: 'deploy 3', fault: { kind, after } });
      histories.push(simulation);
    }
  }
  for (const each of histories) await expectRecovery(each);
});

it('keeps serving it after Ctrl-C at any call', async () => {
  const start = await withData();
  for (const at of (await start.fork().run({ line: MOVE })).calls.keys()) {
    const [simulation, terminal] = [start.fork(), new AbortController()];
    await simulation.run({
      line: MOVE,
      signal: terminal.signal,
      onCall: (_, index) => index === at && terminal.abort(),
    });
    expect(served(simulation), simulation.transcript).toEqual([DATABASE]);
    await expectRecovery(simulation);
  }
});

it('never removes it without a copy', async () => {
  const start = await withData();
  // Version 4 has no volume, so it is meant to start without the data.
  start.host.datasets = [];
  const { histories } = await crashesOf(start, { line: 'deploy 4' });
  for (const { host, transcript } of histories) {
    const places = [...host.all.map(({ files }) => files), ...host.volumes.values()];
    expect(
      places.map((files) => files['/data/db']),
      transcript,
    ).toContain(DATABASE);
  }
});

it('never removes a file that it does not recognize, despite a kill or a reboot at any call', async () => {
  const start = await Simulation.deployed(APPS['a web app with a migration']);
  const web = start.host.get(start.host.all.find(({ desired }) => desired?.spec.service === 'web')?.id ?? '');
  start.host.update(web.id, { files: { ...web.files, '/app/cache/state': 'rows' } });
  const { histories } = await crashesOf(start, { line: 'deploy 3' });
  for (const each of histories) {
    await each.succeed('deploy 3');
    expect((await each.succeed(`files ${web.id}`)).stdout, each.transcript).toBe('/app/cache/state\n');
    expect(each.host.get(web.id), each.transcript).toMatchObject({ state: 'exited', policy: 'no' });
  }
});

it('reports an unfinished deploy after a container prune', async () => {
  const simulation = await Simulation.deployed(APPS['a web app with a migration']);
  const { calls } = await simulation.fork().run({ line: 'deploy 3' });
  await simulation.run({ line: 'deploy 3', fault: { kind: 'kill', after: calls.indexOf('start') } });
  simulation.pruneContainers();
  expect((await simulation.succeed('ps')).stdout).toContain('has not finished');
  await simulation.succeed('deploy 3');
  expect((await simulation.succeed('ps')).stdout).not.toContain('has not finished');
});
