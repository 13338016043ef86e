/** One history for each promise of a rollout. These run in seconds, unlike those in histories.test.ts. */
import { describe, expect, it } from 'vitest';
import { APPS, FLAWS } from './apps.ts';
import { storedRelease } from './invariants.ts';
import { checkDeploy, checkPsAndRollback, requireWhole, suggestions } from './recovery.ts';
import { type Fault, Simulation } from './simulation.ts';

const WEB = APPS['a web app with a migration'];
const DATABASE = APPS['a web app that needs a database'];
const WORKER = APPS['a web app with a busy worker'];
const JOB_MS = 100_000;

/** Interrupts a command at its first engine call with a name. */
async function interrupt(simulation: Simulation, line: string, kind: Fault['kind'], call: string) {
  const { calls } = await simulation.fork().run({ line });
  const { code } = await simulation.run({ line, fault: { kind, after: calls.indexOf(call) } });
  expect(code).toBe('killed');
}

async function expectRelease(simulation: Simulation, number: number): Promise<void> {
  expect(storedRelease(simulation.host)?.number, simulation.transcript).toBe(number);
  await requireWhole(simulation, `release ${number} runs`);
}

it.each(Object.entries(APPS))('deploys, restarts and rolls back %s', async (_, app) => {
  const simulation = await Simulation.deployed(app);
  await checkDeploy(simulation, '3');
  for (const line of [`restart ${Object.keys(app('3')).at(-1)}`, 'rollback']) await simulation.succeed(line);
  await expectRelease(simulation, 2);
});

it.each(FLAWS)('rolls back a release with the flaw "%s", together with its database', async (flaw) => {
  const simulation = await Simulation.deployed(DATABASE);
  const { code } = await simulation.run({ line: `deploy ${flaw} --watch 5` });
  expect(code).toBe(flaw === 'crash' ? 'NODE_DOWN' : 'BAD_RESPONSES');
  await expectRelease(simulation, 2);
});

it.each(['deploy 3', 'deploy app:3', 'up --image app:3', 'rollback', 'restart', 'scale 3'])(
  'changes no container for `%s --dry-run`',
  async (line) => {
    const simulation = await Simulation.deployed(WEB);
    const { containers, volumes } = simulation.fork().host;
    await simulation.succeed(`${line} --dry-run`);
    expect([simulation.host.containers, simulation.host.volumes]).toEqual([containers, volumes]);
  },
);

describe('a long job', () => {
  it('does not delay the rollback of a release that fails after the old nodes have drained', async () => {
    const simulation = await Simulation.deployed(WORKER);
    expect((await simulation.run({ line: 'deploy overload --watch 5' })).code).toBe('BAD_RESPONSES');
    expect(simulation.failingMs).toBeGreaterThan(0);
    expect(simulation.failingMs).toBeLessThan(3_000);
    await expectRelease(simulation, 2);
  });

  it('survives a lost reply to the start of its worker', async () => {
    const simulation = await Simulation.deployed((version) => ({ jobs: WORKER(version).jobs }));
    const { calls } = await simulation.fork().run({ line: 'deploy 3' });
    await simulation.run({ line: 'deploy 3', fault: { kind: 'lost reply', after: calls.indexOf('start') } });
    expect(simulation.host.get('shop-jobs1').state).toBe('running');
  });

  it('ends the deploy if the lock cannot be taken again afterwards', async () => {
    const simulation = await Simulation.deployed(APPS['a busy worker with a volume']);
    const { calls } = await simulation.fork().run({ line: 'deploy 3' });
    const fault = { kind: 'failure', after: calls.indexOf('reserve', calls.indexOf('signal')) } as const;
    expect((await simulation.run({ line: 'deploy 3', fault })).code).toBe('CLUSTER_TAKEN_OVER');
    await checkPsAndRollback(simulation);
  });

  it("does not delay a colleague's rollback", async () => {
    const simulation = await Simulation.deployed(WORKER);
    const outcomes = await simulation.together([{ line: 'deploy 3' }, { line: 'rollback', delayMs: 2_000 }]);
    expect(outcomes.map(({ code }) => code)).toEqual(['done', 'done']);
    for (const { lockedMs } of outcomes) expect(lockedMs).toBeLessThan(JOB_MS / 4);
    await expectRelease(simulation, 2);
  });
});

describe('a rollback', () => {
  it('stays on the current release after a kill in before-deploy', async () => {
    const simulation = await Simulation.deployed(WEB);
    await interrupt(simulation, 'deploy 3', 'kill', 'logs');
    await simulation.succeed('rollback');
    await expectRelease(simulation, 2);
  });

  it('restores a database before the nodes that depend on it', async () => {
    const simulation = await Simulation.deployed(DATABASE);
    await simulation.succeed('rollback');
    expect(simulation.transcript).toMatch(/db1 +ready.*s1 +started/s);
  });

  it('restores nodes before the nodes that depend on them', async () => {
    const simulation = await Simulation.deployed((version) => {
      const api = { image: `app:${version}`, deploy: { replicas: 1 }, 'x-rollcall': { port: 80 } };
      return { api, web: { ...api, depends_on: { api: { condition: 'service_started' } } } };
    });
    await simulation.succeed('rollback');
    expect(simulation.transcript).toMatch(/api2 +drained.*s1 +started/s);
  });

  it('does not wait for a database that it leaves alone', async () => {
    const simulation = await Simulation.deployed(DATABASE);
    for (const line of ['deploy app:3', 'rollback']) await simulation.succeed(line);
    expect(simulation.transcript).not.toMatch(/\$ rollback.*\bdb\d*\b/s);
  });

  it('reaches two earlier releases despite prunes, and keeps the database', async () => {
    const simulation = await Simulation.deployed(WORKER);
    const database = simulation.host.get('shop-db1');
    for (const line of ['deploy 3', 'rollback', 'rollback']) {
      simulation.prune();
      await simulation.succeed(line);
    }
    await expectRelease(simulation, 1);
    expect(simulation.host.get('shop-db1')).toEqual(database);
  });
});

describe('ps', () => {
  it.each([
    ['deploy 3', 'reboot', 'stop'],
    ['restart', 'kill', 'stop'],
    ['up --image app:3', 'kill', 'writeFiles'],
    ['deploy app:crash', 'kill', 'start'],
  ] as const)('suggests a command that works after `%s` and a %s at %s', async (line, kind, call) => {
    const simulation = await Simulation.deployed(DATABASE);
    await interrupt(simulation, line, kind, call);
    expect(await suggestions(simulation)).toHaveLength(1);
    await checkPsAndRollback(simulation);
  });

  it('suggests a command that starts a stopped database', async () => {
    const simulation = await Simulation.deployed(WORKER);
    simulation.host.stop('shop-db1');
    expect(await suggestions(simulation)).toEqual(['restart db']);
    await checkPsAndRollback(simulation);
  });
});

it('takes over the lock of a command that has died on another machine', async () => {
  const simulation = await Simulation.deployed(WEB);
  const outcomes = await simulation.together([
    { line: 'deploy 3', fault: { kind: 'kill', after: 80 } },
    { line: 'deploy 3', delayMs: 1_000 },
  ]);
  expect(outcomes.map(({ code }) => code)).toEqual(['killed', 'done']);
  await expectRelease(simulation, 3);
});
