import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ContainerLife, Engine } from '../engine/engine.ts';
import * as polling from '../engine/poll-program.ts';
import type { FoundContainer } from '../model/container.ts';
import { foundBalancer, foundContainer, plainContainer } from '../model/test-containers.ts';
import { readOverview } from './read-overview.ts';

afterEach(() => void vi.restoreAllMocks());

/** @param statuses by container ID. A container without one has exited, with the code in `exitCodes`. */
function engineWith(statuses: Record<string, object>, exitCodes: Record<string, number> = {}) {
  const common = {
    node: 'app',
    boot: 'b1',
    role: 'backend',
    phase: 'running',
    members: [],
    roleStatus: null,
  };
  vi.spyOn(polling, 'pollProgram').mockImplementation(async (_, id) =>
    JSON.stringify({ ...common, ...statuses[id] }),
  );
  return {
    life: vi.fn(async (id: string) => ({ state: 'exited', exitCode: exitCodes[id] ?? 1 }) as ContainerLife),
    fileSize: async (id: string) => ('problem' in (statuses[id] ?? {}) ? 0 : 1),
    health: async () => undefined,
    async *logs() {},
  } as Partial<Engine> as Engine;
}

function balancerStatus(servers: readonly object[], more: object = {}) {
  return {
    role: 'balancer',
    roleStatus: { servers, services: [], refused: [], refusedClaims: [], stories: {}, ...more },
  };
}

describe('unmanaged containers with the same node name', () => {
  const namesake = (name: string, more: Partial<FoundContainer> = {}) =>
    foundContainer('app', { id: name, name, isByHand: true, ...more });
  const read = (containers: FoundContainer[], engine: Engine) =>
    readOverview({ name: 'rollcall', engine, containers, all: [] });
  const server = {
    node: 'app',
    service: 'web',
    boot: 'b2',
    state: 'ready',
    up: true,
    inFlight: 0,
    suspect: false,
  };

  it('have their own exit codes and problems', async () => {
    const containers = ['old', 'new'].map((name) => namesake(name, { state: 'exited' }));
    const overview = await read(containers, engineWith({}, { old: 137, new: 0 }));
    expect(overview.nodes.map(({ container }) => container?.exitCode)).toEqual([137, 0]);
    expect(overview.problems).toEqual([
      { node: 'app', container: 'old', problem: 'it exited with exit code 137' },
      { node: 'app', container: 'new', problem: 'it was stopped; start it with `docker start new`' },
    ]);
  });

  it.each([
    ['has exited', 'exited', null],
    ['is draining', 'running', 'draining'],
  ] as const)('show the server only for its own instance, if the other %s', async (_, state, phase) => {
    const engine = engineWith({
      'id-ha': balancerStatus([server]),
      old: { phase: 'draining', problem: 'its name is taken' },
      new: { boot: 'b2' },
    });
    const { nodes } = await read([foundBalancer('ha'), namesake('old', { state }), namesake('new')], engine);
    expect(nodes.slice(1)).toMatchObject([
      { container: { name: 'old' }, phase, seenBy: { ha: null } },
      { container: { name: 'new', exitCode: null }, phase: 'running', seenBy: { ha: { up: true } } },
    ]);
  });

  it('report the problem of a balancer only for its own container', async () => {
    const engine = engineWith({ new: balancerStatus([], { templateProblem: 'unknown variable' }) });
    const containers = [namesake('new', { role: 'balancer' }), namesake('old', { state: 'exited' })];
    expect((await read(containers, engine)).problems).toEqual([
      { node: 'app', container: 'new', problem: 'unknown variable' },
      { node: 'app', container: 'old', problem: 'it exited with exit code 1' },
    ]);
  });
});

it('inspects each stopped container once, and no running one', async () => {
  const engine = engineWith({});
  const { problems } = await readOverview({
    name: 'rollcall',
    engine,
    containers: [foundContainer('s1', { state: 'exited' }), foundContainer('s2')],
    all: [plainContainer('db1', { state: 'exited' }), plainContainer('db2')],
  });
  expect(problems.map(({ node }) => node)).toEqual(['s1', 'db1']);
  expect(vi.mocked(engine.life).mock.calls.flat().sort()).toEqual(['id-rollcall-db1', 'id-s1']);
});

it.each([
  ['starting', []],
  ['unhealthy', [{ node: 'db1', problem: expect.stringContaining('it fails its health check') }]],
] as const)('reports the problems of a plain container that is %s', async (status, problems) => {
  const engine = { ...engineWith({}), health: async () => ({ status, command: [], timeoutMs: 0 }) };
  const overview = await readOverview({
    name: 'rollcall',
    engine,
    containers: [],
    all: [plainContainer('db1')],
  });
  expect(overview.problems).toEqual(problems);
});
