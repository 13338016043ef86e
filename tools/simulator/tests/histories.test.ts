import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { APPS, FLAWS } from '../src/apps.ts';
import { Explorer } from '../src/explorer.ts';
import { FAULTS, Simulation } from '../src/simulation.ts';

/** The commands that get each kind of fault at each engine call. */
const EVERY_FAULT: Record<keyof typeof APPS, readonly string[]> = {
  'a web app with a migration': ['deploy 3', 'scale 3', 'scale 1', 'deploy crash'],
  'a web app that needs a database': ['deploy 3', 'rollback', 'restart', 'up --image app:3'],
  'a web app with a busy worker': [],
  'a database that always restarts': ['deploy 3', 'deploy crash', 'rollback', 'restart db'],
  'a node with a named volume': ['deploy 3', 'deploy crash', 'restart'],
  'a busy worker with a volume': [],
  'nodes with anonymous volumes, two at a time': [],
};
/** In every app, these get at least a kill and a reboot at each engine call. */
const EVERY_CRASH = ['deploy 3', 'deploy crash', 'deploy overload', 'rollback', 'restart'];
const SERIES = Number(process.env['SIMULATOR_SERIES'] || 20);

function series(hasWeb: boolean) {
  const line = fc.constantFrom(
    ...['2', '3', '4', ...FLAWS].map((version) => `deploy ${version}`),
    ...['rollback', 'rollback', 'restart'],
    ...(hasWeb ? ['scale 1', 'scale 3', 'up --image app:5', 'deploy app:errors'] : []),
  );
  const fault = fc.record({ kind: fc.constantFrom(...FAULTS), after: fc.nat(160) });
  const step = fc.record({ line, fault, delayMs: fc.nat(4_000) });
  const event = fc.oneof(
    { weight: 5, arbitrary: fc.tuple(step) },
    { weight: 1, arbitrary: fc.tuple(step, step) },
    { weight: 1, arbitrary: fc.constant('prune' as const) },
  );
  return fc.noBias(fc.array(event, { minLength: 1, maxLength: 5 }));
}

const explorers: Explorer[] = [];

describe.each(Object.entries(APPS))('%s', (name, app) => {
  const explorer = new Explorer();
  explorers.push(explorer);
  const lines = EVERY_FAULT[name as keyof typeof APPS];

  it.each(lines)('recovers from every fault in `%s`', async (line) => {
    await explorer.everyFault(await Simulation.deployed(app), line);
  });

  it.each(EVERY_CRASH.filter((line) => !lines.includes(line)))(
    'recovers from every crash in `%s`',
    async (line) => {
      await explorer.everyCrash(await Simulation.deployed(app), { line });
    },
  );

  it('recovers from every crash in its first deploy', async () => {
    await explorer.everyCrash(new Simulation(app), { line: 'deploy 1' });
  });

  it('recovers from a series of faults, prunes and concurrent commands', async () => {
    const start = await Simulation.deployed(app);
    const recovers = fc.asyncProperty(series('web' in app('1')), async (events) => {
      const simulation = start.fork();
      for (const event of events) {
        if (event === 'prune') simulation.prune();
        else await simulation.together(event);
      }
      await explorer.recover(simulation);
    });
    await fc.assert(recovers, { numRuns: SERIES });
  });
});

it('has explored at least 10,000 histories', () => {
  const histories = explorers.reduce((sum, each) => sum + each.histories, 0);
  const states = explorers.reduce((sum, each) => sum + each.states, 0);
  process.stdout.write(
    `${histories} histories, ${states} distinct states, ${Simulation.commands} commands\n`,
  );
  expect(histories).toBeGreaterThanOrEqual(10_000);
});
