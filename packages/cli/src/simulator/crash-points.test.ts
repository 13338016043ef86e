import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { restartPolicyOf } from '../engine/restart-policy.ts';
import { isActive, type MemoryContainer, startsAtBoot } from './memory-host.ts';
import { isServing } from './memory-nodes.ts';
import { FAULTS, Simulation } from './simulation.ts';
import { clock } from './virtual-clock.ts';

vi.mock('node:timers/promises', async () => ({
  setTimeout: (await import('./virtual-clock.ts')).clock.sleep,
}));
// A spy would record millions of calls.
beforeAll(
  () => void Object.defineProperty(performance, 'now', { value: () => clock.now, configurable: true }),
);
afterAll(() => void Reflect.deleteProperty(performance, 'now'));

const NAMED = [{ type: 'volume', source: 'data', target: '/data' }];
const ANONYMOUS = [{ type: 'volume', target: '/data' }];
const nodes = (replicas: number, keys = {}) => ({
  deploy: { replicas },
  'x-rollcall': { port: 80, ...keys },
});

/** Every volume in these apps must have one writer, and `web` must always serve. */
const APPS = {
  'a database that always restarts': { web: nodes(0), db: { restart: 'always', volumes: NAMED } },
  'a node with a named volume': { store: { ...nodes(1), volumes: NAMED } },
  'nodes with anonymous volumes, two at a time': {
    store: { ...nodes(3), deploy: { replicas: 3, update_config: { parallelism: 2 } }, volumes: ANONYMOUS },
  },
  'a web app with a migration': { web: nodes(2, { 'before-deploy': 'migrate' }) },
  'a web app that needs a database': {
    web: { ...nodes(1), depends_on: { db: { condition: 'service_healthy' } } },
    db: { restart: 'on-failure', volumes: ANONYMOUS },
  },
};

/** In the version `broken`, the last service crashes. */
function release(app: object, VERSION: string): object {
  const services = Object.entries(app).map(([name, keys], index, all) => {
    const crashes = VERSION === 'broken' && index === all.length - 1;
    return [name, { ...keys, image: 'app', environment: { VERSION, ...(crashes && { CRASH: '1' }) } }];
  });
  return Object.fromEntries(services);
}

const serviceOf = ({ desired }: MemoryContainer) => (desired?.oneOff ? undefined : desired?.spec.service);
const volumesOf = (containers: MemoryContainer[]) =>
  containers.flatMap(({ mounts }) => mounts.map(({ source }) => source));

/** What the app's containers run, regardless of their names. */
function stateOf({ host }: Simulation, version?: string): string[] {
  return host.all
    .filter(serviceOf)
    .map((each) => {
      const { env, extras } = each.desired?.spec ?? {};
      const policy = each.policy === restartPolicyOf(extras) ? '' : 'retired';
      const state = each.isDrained ? 'drained' : each.state;
      return [serviceOf(each), version ?? env?.['VERSION'], state, policy, volumesOf([each])].join(' ');
    })
    .sort();
}

type Scenario = (simulation: Simulation, whole: (version: string) => string[]) => Promise<void>;

/** Deploys the versions 1 and 2, and then runs a scenario, checking the invariants after every engine call. */
async function simulate(app: object, scenario: Scenario): Promise<void> {
  const simulation = new Simulation();
  const { host } = simulation;
  for (const version of ['1', '2'])
    expect(await simulation.deploy(release(app, version))).toBeTypeOf('number');
  const [data, state] = [volumesOf(host.all), stateOf(simulation, 'VERSION')];
  const serves = () => host.all.some((each) => serviceOf(each) === 'web' && isServing(each));
  const hasWeb = serves();
  simulation.check = () => {
    const written = volumesOf(host.all.filter((each) => isActive(each) || startsAtBoot(each)));
    if (new Set(written).size < written.length)
      throw new Error('a volume has two writers, now or after a reboot');
    const mounted = volumesOf(host.all);
    if (data.some((each) => each !== 'data' && !mounted.includes(each)))
      throw new Error('an anonymous volume is lost');
    if (hasWeb && !serves()) throw new Error('no node of web serves');
  };
  await scenario(simulation, (version) => state.map((line) => line.replace('VERSION', version))).catch(
    (error) => {
      error.message += `\n${simulation.transcript}`;
      throw error;
    },
  );
}

async function committedVersion(simulation: Simulation): Promise<string> {
  return (await simulation.history()).current?.services[0]?.spec.env['VERSION'] ?? '';
}

describe.each(Object.entries(APPS))('%s', (_, app) => {
  it.each(FAULTS)('recovers by a rollback or a deploy from a %s at each engine call', async (kind) => {
    let calls: string[] = [];
    await simulate(app, async (simulation) => {
      await simulation.deploy(release(app, '3'));
      ({ calls } = simulation);
    });
    for (const after of calls.keys()) {
      for (const recovery of ['rollback', 'deploy']) {
        await simulate(app, async (simulation, whole) => {
          const outcome = await simulation.deploy(release(app, '3'), { kind, after });
          const hasBegun = outcome === 'killed' && simulation.calls.includes('create');
          const committed = await committedVersion(simulation);
          const isWhole = String(stateOf(simulation)) === String(whole(committed));
          if (!isWhole) expect(await simulation.problems()).not.toEqual([]);
          const rollsBack = recovery === 'rollback' && committed === '2' && (hasBegun || !isWhole);
          if (rollsBack) expect(await simulation.rollback()).toBeUndefined();
          else expect(await simulation.deploy(release(app, '3'))).toBeTypeOf('number');
          expect(stateOf(simulation)).toEqual(whole(rollsBack ? '2' : '3'));
          expect(await simulation.problems()).toEqual([]);
        });
      }
    }
  });

  it('reaches the state of the file after any series of interrupted deploys and rollbacks', async () => {
    const fault = fc.record({ kind: fc.constantFrom(...FAULTS), after: fc.noBias(fc.nat(70)) });
    const steps = fc.array(fc.tuple(fc.constantFrom('2', '3', '4', 'broken', 'rollback'), fault), {
      minLength: 1,
      maxLength: 4,
    });
    const history = fc.asyncProperty(steps, fc.constantFrom('2', '3'), (interrupted, last) =>
      simulate(app, async (simulation, whole) => {
        for (const [version, each] of interrupted)
          await (version === 'rollback'
            ? simulation.rollback(each)
            : simulation.deploy(release(app, version), each));
        expect(await simulation.deploy(release(app, last))).toBeTypeOf('number');
        expect(stateOf(simulation)).toEqual(whole(last));
        expect(await committedVersion(simulation)).toBe(last);
        expect(await simulation.deploy(release(app, last))).toBe(0);
        expect(await simulation.problems()).toEqual([]);
      }),
    );
    await fc.assert(history, { numRuns: 200 });
  });
});

it('rolls back a database before the nodes that depend on it', async () => {
  const app = APPS['a web app that needs a database'];
  await simulate(app, async (simulation) => {
    await simulation.rollback();
    expect(simulation.transcript).toMatch(/\$ rollback.*db1 +ready.*s1 +started/s);
  });
});

it('does not wait for a database that the rollback leaves alone', async () => {
  const app = APPS['a web app that needs a database'];
  await simulate(app, async (simulation) => {
    await simulation.deploy({ ...release(app, '2'), ...release({ web: app.web }, '3') });
    expect(await simulation.rollback()).toBeUndefined();
    expect(simulation.transcript).not.toMatch(/\$ rollback.*db/s);
  });
});
