/** `ps` and every change compare what runs with the release. */
import { describe, expect, it } from 'vitest';
import type { App } from './apps.ts';
import { suggestions } from './recovery.ts';
import { Simulation } from './simulation.ts';

const nodes = (version: string, more = {}) => ({
  image: `app:${version}`,
  'x-rollcall': { port: 80 },
  ...more,
});
const db = { image: 'postgres:17', volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
const shop: App = (version) => ({ web: nodes(version), admin: nodes(version), db });
const MISSING = /db: it is part of the app, but has no container; create it with `(npx )?rollcall deploy`/;

async function withStoppedDatabase(app = shop): Promise<Simulation> {
  const simulation = await Simulation.deployed(app);
  simulation.host.stop('shop-db1');
  return simulation;
}

async function withPrunedDatabase(): Promise<Simulation> {
  const simulation = await withStoppedDatabase();
  simulation.pruneContainers();
  return simulation;
}

function stopEverything({ host }: Simulation): void {
  for (const { id, state } of host.all) if (state === 'running') host.stop(id);
}

async function expectNoAlarm(simulation: Simulation): Promise<void> {
  simulation.transcript = '';
  expect(await suggestions(simulation)).toBeUndefined();
  for (const line of ['upgrade', 'restart', 'restart web']) await simulation.succeed(line);
  expect(await suggestions(simulation)).toBeUndefined();
  expect(simulation.transcript).not.toMatch(/no container|start it with/);
}

describe('a stopped database', () => {
  it('fails an upgrade after everything was stopped, and the advice works', async () => {
    const simulation = await Simulation.deployed(shop);
    stopEverything(simulation);
    const { code, stdout } = await simulation.run({ line: 'upgrade' });
    expect([code, stdout]).toEqual(['NODE_DOWN', '']);
    expect(simulation.transcript).toMatch(
      /shop runs without db.*start it with `(npx )?rollcall restart db`/s,
    );
    await simulation.succeed('restart db');
    await expectNoAlarm(simulation);
  });

  it('is named when the nodes do not become ready without it', async () => {
    const simulation = await Simulation.deployed((version) => ({
      web: nodes(version, {
        environment: { NEEDS: 'db' },
        depends_on: { db: { condition: 'service_healthy' } },
      }),
      db,
    }));
    stopEverything(simulation);
    expect((await simulation.run({ line: 'upgrade' })).code).not.toBe('done');
    expect(simulation.transcript).toMatch(/start it with `(npx )?rollcall restart db`/);
  });

  it('fails a restart of the whole app', async () => {
    expect((await (await withStoppedDatabase()).run({ line: 'restart' })).code).toBe('NODE_DOWN');
  });

  it.each(['restart web', 'scale 2', 'down --service admin', 'deploy app:3 --service web'])(
    'is a warning of `%s`',
    async (line) => {
      const simulation = await withStoppedDatabase();
      await simulation.succeed(line);
      expect(simulation.transcript).toMatch(/Warning: db: .*start it with `(npx )?rollcall restart db`/);
    },
  );
});

describe('a pruned database', () => {
  it('is a problem in ps, and the advice works', async () => {
    const simulation = await withPrunedDatabase();
    expect((await simulation.succeed('ps')).stdout).toMatch(MISSING);
    expect((await simulation.succeed('apps')).stdout).toContain('degraded');
    await simulation.succeed('deploy');
    await expectNoAlarm(simulation);
  });

  it.each(['upgrade', 'restart db', 'exec db -- true', 'run db -- true'])(
    'fails `%s` with advice',
    async (line) => {
      const simulation = await withPrunedDatabase();
      expect((await simulation.run({ line })).code).toBe('NODE_DOWN');
      expect(simulation.transcript).toMatch(MISSING);
    },
  );

  it('stays a problem after the release of an image, which lacks it', async () => {
    const simulation = await withPrunedDatabase();
    await simulation.succeed('deploy app:3 --service web');
    expect((await simulation.succeed('ps')).stdout).toMatch(MISSING);
  });

  it('is a problem when nothing else is left', async () => {
    const simulation = await Simulation.deployed(shop);
    stopEverything(simulation);
    simulation.pruneContainers();
    expect((await simulation.succeed('ps')).stdout).toMatch(MISSING);
  });

  it('can be given up', async () => {
    const simulation = await withPrunedDatabase();
    expect((await simulation.succeed('down --service db')).stdout).toContain('the service db is down');
    await expectNoAlarm(simulation);
  });

  it('is a problem again after it was removed on purpose and has returned', async () => {
    const simulation = await Simulation.deployed(shop);
    for (const line of ['down --service db', 'rollback 2']) await simulation.succeed(line);
    simulation.host.stop('shop-db1');
    simulation.pruneContainers();
    expect((await simulation.succeed('ps')).stdout).toMatch(MISSING);
  });
});

it('a pruned service that no file defines returns with its release', async () => {
  const simulation = await Simulation.deployed(shop);
  await simulation.succeed('up --service extra --image app:2 --nodes 1 --route /extra');
  simulation.host.stop('shop-extra1');
  simulation.pruneContainers();
  expect(await suggestions(simulation)).toEqual(['rollback 3']);
  await simulation.succeed('rollback 3');
  await expectNoAlarm(simulation);
});

describe('no alarm, before or after a prune, for', () => {
  const script = (seconds: number, more = {}) => ({
    image: 'app:1',
    command: ['seed'],
    environment: { RUN_SECONDS: `${seconds}` },
    ...more,
  });
  const after = (condition: string) => ({ depends_on: { other: { condition: `service_${condition}` } } });

  it.each<[string, object, object?, string?]>([
    ['a job', script(1), after('completed_successfully')],
    ['a script that prepares a volume', script(0.01, { volumes: db.volumes }), after('started')],
    ['a script that finishes after the deploy', script(600)],
    ['nodes with no replicas in the file', nodes('1', { deploy: { replicas: 0 } })],
    ['nodes that were scaled to zero', nodes('1'), {}, 'scale 0 --service other'],
    ['nodes that were removed', nodes('1'), {}, 'down --service other'],
    ['a database that was removed', db, {}, 'down --service other'],
  ])('%s', async (_, other, web = {}, line = undefined) => {
    const simulation = await Simulation.deployed((version) => ({
      web: nodes(version, web),
      other: { ...other },
    }));
    if (line) await simulation.succeed(line);
    simulation.wait(3600);
    await expectNoAlarm(simulation.fork());
    simulation.pruneContainers();
    await expectNoAlarm(simulation);
  });
});
