/** Containers that finish, and the conditions of `depends_on`. */
import { describe, expect, it } from 'vitest';
import { APPS, type App } from './apps.ts';
import { suggestions } from './recovery.ts';
import { Simulation } from './simulation.ts';

const nodes = (version: string, own = {}) => ({
  image: `app:${version}`,
  'x-rollcall': { port: 80, ...own },
});
const on = (condition: string, restart = false) => ({ condition: `service_${condition}`, restart });
const database = { image: 'postgres:17' };

/** @returns the services whose containers a command starts, in order */
async function startedBy(simulation: Simulation, line: string): Promise<string[]> {
  simulation.transcript = '';
  await simulation.succeed(`${line} --watch 0`);
  simulation.host.advanceTo(simulation.host.now + 60_000);
  return simulation.transcript.match(/\b[a-z]+(?=\d +(re)?started)/g) ?? [];
}

const withSeed =
  (environment: (version: string) => Record<string, string>): App =>
  (version) => ({
    app: nodes(version),
    seed: { image: `app:${version}`, command: ['seed'], environment: environment(version) },
  });

it.each([{ RUN_SECONDS: '0.01' }, { RUN_SECONDS: '20' }, { RUN_SECONDS: '1', 'not.for.a.shell': '1' }])(
  'a seed with %j runs again only when it changes or is restarted',
  async (environment) => {
    const simulation = new Simulation(withSeed(() => environment));
    expect(await startedBy(simulation, 'deploy 1')).toEqual(['seed', 'app']);
    simulation.host.reboot();
    expect(simulation.host.get('shop-seed1').state).toBe('exited');
    expect(await suggestions(simulation)).toBeUndefined();
    expect((await simulation.succeed('deploy 1')).stdout).toContain('No changes');
    expect(await startedBy(simulation, 'restart seed')).toEqual(['seed']);
    expect(await startedBy(simulation, 'deploy 2')).toEqual(['seed', 'app']);
    expect(simulation.transcript).toMatch(/run +seed +job/);
    expect(await startedBy(simulation, 'rollback')).toEqual(['app']);
    expect(simulation.transcript).toContain('seed has exited with 0, so it counts as finished');
  },
);

it('a failed seed does not make its predecessor run again', async () => {
  const simulation = await Simulation.deployed(
    withSeed((version) => ({ RUN_SECONDS: version === 'crash' ? '0' : '1' })),
  );
  const before = simulation.host.get('shop-seed2');
  expect((await simulation.run({ line: 'deploy crash' })).code).toBe('NODE_DOWN');
  expect(simulation.host.get('shop-seed2')).toEqual(before);
});

it('a server whose successor exits with 0 at once is restored', async () => {
  const simulation = await Simulation.deployed(
    withSeed((version) => ({ RUN_SECONDS: version === '3' ? '1' : '0' })),
  );
  expect((await simulation.run({ line: 'deploy 3' })).code).toBe('NODE_DOWN');
  expect(simulation.host.get('shop-seed2').state).toBe('running');
});

it.each([
  [{}, 'on-failure'],
  [{ 'not.for.a.shell': '1' }, 'unless-stopped'],
])('a stopped server with %j has not finished', async (environment, policy) => {
  const simulation = await Simulation.deployed(withSeed(() => environment));
  simulation.host.stop('shop-seed2');
  expect(await suggestions(simulation)).toEqual(['restart seed']);
  expect(await startedBy(simulation, 'deploy 2')).toEqual(['seed']);
  expect(simulation.host.get('shop-seed2').policy).toBe(policy);
});

describe('a dependency that waits for its dependent', () => {
  const environment = { AWAITS: 'app' };
  const depends_on = { api: on('started'), db: on('healthy') };

  it.each([
    ['nodes', nodes('1'), nodes('1')],
    ['a plain dependency', database, nodes('1')],
    ['a plain dependent', nodes('1'), database],
    ['a migration', nodes('1'), nodes('1', { 'before-deploy': 'migrate' })],
  ])('starts with %s', async (_, api, app) => {
    const simulation = new Simulation(() => ({
      db: database,
      api: { ...api, environment },
      admin: { ...nodes('1'), depends_on: { api: on('healthy') } },
      app: { ...app, depends_on },
    }));
    await simulation.succeed('deploy 1 --watch 0');
    expect(simulation.transcript).toMatch(
      /db1 +ready.*app1 +started.*api1 +(ready|in rotation).*admin1 +started/s,
    );
  });

  it('is replaced when the dependent is new', async () => {
    const simulation = await Simulation.deployed((version) => ({
      db: database,
      api: nodes(version),
      ...(version === '3' && { api: { ...nodes('3'), environment }, app: { ...nodes('3'), depends_on } }),
    }));
    expect(await startedBy(simulation, 'deploy 3')).toEqual(['api', 'app']);
  });

  it('never lets a running dependent be replaced early', async () => {
    const simulation = await Simulation.deployed((version) => ({
      db: database,
      api: { ...nodes(version), environment: { AWAITS: version === '3' ? 'nothing' : '' } },
      app: { ...nodes(version), depends_on },
    }));
    expect((await simulation.run({ line: 'deploy 3 --watch 0' })).code).toBe('NOT_READY');
    expect(simulation.transcript).not.toMatch(/app\d +started/);
  });
});

it('`restart: true` restarts a dependent after its dependency, without its migration', async () => {
  const simulation = await Simulation.deployed((version) => ({
    db: APPS['a web app that needs a database'](version).db,
    web: { ...nodes('1', { 'before-deploy': 'migrate' }), depends_on: { db: on('healthy', true) } },
    other: { ...nodes('1'), depends_on: { db: on('healthy') } },
  }));
  expect(await startedBy(simulation, 'deploy 3')).toEqual(['db', 's']);
  expect(simulation.transcript).toMatch(/restart +web +1 node; it restarts with db/);
  expect(simulation.transcript).not.toContain('before-deploy');
  expect(await startedBy(simulation, 'deploy 3')).toEqual([]);
  for (const line of ['restart db', 'rollback'])
    expect(await startedBy(simulation, line)).toEqual(['db', 's']);
});
