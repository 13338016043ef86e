import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { byKey, current, desired, server } from '../examples.ts';
import { InMemoryHaproxy } from '../haproxy/in-memory-haproxy.ts';
import type { CurrentServer, RouteMap, Step } from '../haproxy/state.ts';
import { keyOf } from '../server.ts';
import { type DesiredServer, planSteps, unexpectedSteps } from './plan.ts';

const at = (name: string) => ({ backend: 'web', name });
const none: RouteMap = new Map();
const stepsTo = (desired: readonly DesiredServer[], servers: readonly CurrentServer[]): Step[] =>
  planSteps({ desired, routeMap: none, current: { servers: byKey(servers), routeMap: none } });
const summary = (steps: readonly Step[]) =>
  steps.map((step) => {
    if (step.do === 'set-routes') return step.do;
    return step.do === 'add' ? `add ${step.server.name}` : `${step.do} ${step.name}`;
  });

it('a server that a reload has added is not drift, although it is marked as up', () => {
  const wanted = [desired('s1', { isNewInstance: true })];
  const steps = stepsTo(wanted, [current('s1')]);
  expect(summary(steps)).toEqual(['mark-up s1']);
  const beforeReload = { servers: byKey([]), routeMap: none };
  expect(unexpectedSteps(steps, { desired: wanted, routeMap: none, current: beforeReload })).toEqual([]);
});

it('adds what is missing, in its mode', () => {
  expect(stepsTo([desired('s1'), desired('s2', { mode: 'maint' })], [])).toEqual([
    { do: 'add', server: server('s1') },
    { do: 'add', server: server('s2', { mode: 'maint' }) },
  ]);
});

it.each([
  [
    'another address',
    { address: '10.0.0.9' },
    {},
    [{ do: 'set-address', ...at('s1'), address: '10.0.0.9', port: 3000 }],
  ],
  ['another port', { port: 8080 }, {}, [{ do: 'set-address', ...at('s1'), address: '10.0.0.1', port: 8080 }]],
  ['another weight', { weight: 7 }, {}, [{ do: 'set-weight', ...at('s1'), weight: 7 }]],
  ['its check off', {}, { checked: false }, [{ do: 'enable-check', ...at('s1') }]],
  ['a drain', { mode: 'maint' }, {}, [{ do: 'maint', ...at('s1') }]],
  ['a drain by hand', {}, { mode: 'drain' }, [{ do: 'ready', ...at('s1') }]],
  ['a drain taken back', {}, { mode: 'maint', up: false }, [{ do: 'ready', ...at('s1') }]],
  [
    'another instance of a node that was down',
    { isNewInstance: true },
    { up: false },
    [{ do: 'mark-up', ...at('s1') }],
  ],
  [
    'another instance of a node that was up when it was read',
    { isNewInstance: true },
    {},
    [{ do: 'mark-up', ...at('s1') }],
  ],
  ["HAProxy's check finding it down", {}, { up: false }, []],
  ['requests coming and going', {}, { inFlight: 7, requests: 99 }, []],
] as const)('%s', (_, wanted, present, steps) => {
  expect(stepsTo([desired('s1', wanted)], [current('s1', present)])).toEqual(steps);
});

describe('a server to remove', () => {
  it('is put in maintenance, then deleted', () => {
    expect(stepsTo([], [current('s1')])).toEqual([
      { do: 'maint', ...at('s1') },
      { do: 'delete', ...at('s1') },
    ]);
  });
  it('stays while it has requests in flight', () => {
    expect(stepsTo([], [current('s1', { inFlight: 1 })])).toEqual([{ do: 'maint', ...at('s1') }]);
    expect(stepsTo([], [current('s1', { inFlight: 1, mode: 'maint' })])).toEqual([]);
  });
});

it('a node that changes its service moves to another backend', () => {
  const steps = stepsTo([desired('s1', { backend: 'shop' })], [current('s1')]);
  expect(steps).toEqual([
    { do: 'add', server: server('s1', { backend: 'shop' }) },
    { do: 'maint', ...at('s1') },
    { do: 'delete', ...at('s1') },
  ]);
});

describe('routes', () => {
  const routeMap = new Map([['/', 'web']]);
  const plan = (currentMap: RouteMap | undefined) =>
    summary(
      planSteps({
        desired: [desired('s2')],
        routeMap,
        current: { servers: byKey([current('s1')]), routeMap: currentMap },
      }),
    );
  it('change after servers are added, and before others are removed', () => {
    expect(plan(none)).toEqual(['add s2', 'set-routes', 'maint s1', 'delete s1']);
    expect(plan(new Map([['/', 'shop']]))).toContain('set-routes');
    expect(plan(new Map([...routeMap, ['/shop/', 'shop']]))).toContain('set-routes');
  });
  it('do not change when they are right, or when HAProxy has no map of them', () => {
    expect(plan(new Map(routeMap))).not.toContain('set-routes');
    expect(plan(undefined)).not.toContain('set-routes');
  });
});

it('servers are added before others are removed', () => {
  const steps = stepsTo(
    [desired('s1', { mode: 'maint' }), desired('s2'), desired('s3')],
    [current('s1'), current('s2', { mode: 'maint' }), current('s4')],
  );
  expect(summary(steps)).toEqual(['ready s2', 'add s3', 'maint s1', 'maint s4', 'delete s4']);
});

describe('for any two states', () => {
  const name = fc.constantFrom('s1', 's2', 's3', 's4', 's5');
  const common = {
    name,
    backend: fc.constantFrom('web', 'shop'),
    address: fc.constantFrom('10.0.0.1', 'fd00::1'),
    port: fc.constantFrom(80, 3000),
    weight: fc.constantFrom(1, 100),
  };
  const wantedServers = fc.uniqueArray(
    fc.record({ ...common, mode: fc.constantFrom('ready', 'maint' as const), isNewInstance: fc.boolean() }),
    { selector: keyOf },
  );
  const presentServers = fc.uniqueArray(
    fc.record({
      ...common,
      mode: fc.constantFrom('ready', 'maint', 'drain' as const),
      up: fc.boolean(),
      checked: fc.boolean(),
      inFlight: fc.constantFrom(0, 0, 3),
      requests: fc.constant(0),
    }),
    { selector: keyOf },
  );

  /** Applies the plan to a HAProxy in that state. */
  async function applied(wanted: readonly DesiredServer[], present: readonly CurrentServer[]) {
    const haproxy = new InMemoryHaproxy();
    haproxy.configured = new Set(['web', 'shop']);
    for (const each of present) haproxy.servers.set(keyOf(each), each);
    for (const step of stepsTo(wanted, present)) await haproxy.apply(step);
    return haproxy;
  }

  it('the plan leads from one to the other, and a second one is empty', async () => {
    await fc.assert(
      fc.asyncProperty(wantedServers, presentServers, async (wanted, present) => {
        const haproxy = await applied(wanted, present);
        const servers = [...(await haproxy.read()).servers.values()];
        for (const each of wanted) {
          const { isNewInstance: _, ...expected } = each;
          expect(haproxy.servers.get(keyOf(each))).toMatchObject({ ...expected, checked: true });
        }
        const keys = wanted.map(keyOf);
        for (const left of servers.filter((each) => !keys.includes(keyOf(each)))) {
          expect(left).toMatchObject({ mode: 'maint', inFlight: 3 });
        }
        expect(
          stepsTo(
            wanted.map((each) => ({ ...each, isNewInstance: false })),
            servers,
          ),
        ).toEqual([]);
      }),
    );
  });

  it('a server that is as it should be gets no step', async () => {
    await fc.assert(
      fc.asyncProperty(wantedServers, presentServers, async (wanted, present) => {
        const untouched = server('s9');
        const before = current('s9', { up: false, inFlight: 5 });
        const haproxy = await applied(
          [...wanted, { ...untouched, isNewInstance: false }],
          [...present, before],
        );
        expect(haproxy.server('s9')).toEqual(before);
        expect(JSON.stringify(haproxy.applied)).not.toContain('"s9"');
      }),
    );
  });

  it('a backend always has a server in rotation, if it has one before and after', async () => {
    await fc.assert(
      fc.asyncProperty(wantedServers, presentServers, async (wanted, present) => {
        const isServing = (servers: Iterable<{ backend: string; mode: string }>) =>
          [...servers].some(({ backend, mode }) => backend === 'web' && mode === 'ready');
        fc.pre(isServing(present) && isServing(wanted));
        const haproxy = new InMemoryHaproxy();
        haproxy.configured = new Set(['web', 'shop']);
        for (const each of present) haproxy.servers.set(keyOf(each), each);
        for (const step of stepsTo(wanted, present)) {
          await haproxy.apply(step);
          expect(isServing(haproxy.servers.values())).toBe(true);
        }
      }),
    );
  });
});
