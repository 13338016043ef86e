import type { View } from '@rollcall/membership';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { BalancerError } from '../errors.ts';
import { backend, current, registered, TestReachability, viewOf } from '../examples.ts';
import { InMemoryHaproxy } from '../haproxy/in-memory-haproxy.ts';
import type { NodeEvent } from '../history/server-events.ts';
import { Lock } from '../lock.ts';
import type { RegisteredServer } from '../server.ts';
import { Reconciler } from './reconciler.ts';

let haproxy: InMemoryHaproxy;
let view: View | undefined;
let now: number;
let events: NodeEvent[];
let nodes: TestReachability;
let reconciler: Reconciler;
const log = { debug() {}, info() {}, warn: vi.fn(), error() {} };

function restartHandler(known: readonly RegisteredServer[] = []): void {
  reconciler = new Reconciler({
    haproxy,
    view: () => view,
    self: { name: 'ha', ports: [80, 1936] },
    failedGraceMs: 30_000,
    lock: new Lock(),
    log,
    now: () => now,
    nodes,
    registered: known,
    away: [],
    onEvent: (event) => events.push(event),
    unavailable: () => new Map(),
    inMaintenance: () => new Set(),
  });
}
beforeEach(() => {
  haproxy = new InMemoryHaproxy();
  view = undefined;
  now = 0;
  nodes = new TestReachability();
  events = [];
  log.warn.mockClear();
  restartHandler();
});

const modes = () => [...haproxy.servers.values()].map(({ name, mode }) => `${name} ${mode}`).sort();
const eventNames = () => events.map(({ node, what }) => `${node} ${what}`);

it('HAProxy has the servers of the members', async () => {
  view = viewOf(backend('s1'), backend('s2'));
  await reconciler.reconcile();
  expect(modes()).toEqual(['s1 ready', 's2 ready']);
  view = viewOf(backend('s1', { state: 'draining' }), backend('s2', { status: 'left' }));
  await reconciler.reconcile();
  expect(modes()).toEqual(['s1 maint']);
  expect(eventNames()).toEqual([
    's1 ready',
    's2 ready',
    's1 applied',
    's2 applied',
    's1 draining',
    's2 gone',
  ]);
});

it('keeps watching a node that reports a blocked app after it has failed its health check', async () => {
  view = viewOf(backend('s1'), backend('s2'));
  await reconciler.reconcile();
  const follow = vi.spyOn(nodes, 'follow');
  vi.spyOn(nodes, 'reportsBlockage').mockReturnValue(true);
  view = viewOf(backend('s1', { state: 'starting' }), backend('s2'));
  await reconciler.reconcile();
  expect(follow.mock.lastCall).toMatchObject([[{ name: 's1', mode: 'maint' }, { name: 's2' }]]);
});

it('does nothing when nothing has changed', async () => {
  view = viewOf(backend('s1'));
  await reconciler.reconcile();
  haproxy.applied.length = 0;
  await reconciler.reconcile();
  expect(haproxy.applied).toEqual([]);
  // The server, and the routes.
  expect(reconciler.changes).toBe(2);
});

it('starts from the registered servers, and removes none before it knows the members', async () => {
  restartHandler([registered('s1')]);
  haproxy.servers.set('web/s1', current('s1', { weight: 1 }));
  await reconciler.reconcile();
  expect(haproxy.applied).toEqual([{ do: 'set-routes', routeMap: new Map([['/', 'web']]) }]);
});

describe('when HAProxy may be read later', () => {
  beforeEach(async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
    haproxy.readings = 0;
  });

  it('a change is applied without a reading', async () => {
    view = viewOf(backend('s1', { state: 'draining' }), backend('s2'), backend('s3'));
    await reconciler.reconcile({ mayReadLater: true });
    expect(modes()).toEqual(['s1 maint', 's2 ready', 's3 ready']);
    expect(eventNames().slice(-3)).toEqual(['s1 draining', 's3 ready', 's3 applied']);
    expect(haproxy.readings).toBe(0);
  });

  it('the next one starts from what was applied', async () => {
    view = viewOf(backend('s1'), backend('s2'), backend('s3'));
    await reconciler.reconcile({ mayReadLater: true });
    view = viewOf(backend('s1'), backend('s2'), backend('s3', { state: 'draining' }));
    await reconciler.reconcile({ mayReadLater: true });
    expect(modes()).toEqual(['s1 ready', 's2 ready', 's3 maint']);
    expect(log.warn).not.toHaveBeenCalled();
  });

  it('no server is deleted, as it may have requests in flight', async () => {
    view = viewOf(backend('s1'), backend('s2', { status: 'left' }));
    haproxy.change('s2', { inFlight: 1 });
    await reconciler.reconcile({ mayReadLater: true });
    expect(modes()).toEqual(['s1 ready', 's2 maint']);
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready', 's2 maint']);
    haproxy.change('s2', { inFlight: 0 });
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready']);
    expect(log.warn).not.toHaveBeenCalled();
  });

  it('HAProxy is read after a step that failed', async () => {
    view = viewOf(backend('s1', { state: 'draining' }), backend('s2'));
    haproxy.nextFailure = new BalancerError('STEP_REFUSED', 'no');
    await reconciler.reconcile({ mayReadLater: true });
    await reconciler.reconcile({ mayReadLater: true });
    expect(haproxy.readings).toBe(1);
    expect(modes()).toEqual(['s1 maint', 's2 ready']);
  });

  it('a restarted node is up, even after failed checks', async () => {
    haproxy.change('s1', { up: false });
    view = viewOf(backend('s1', { boot: 'b2' }), backend('s2'));
    await reconciler.reconcile({ mayReadLater: true });
    expect(haproxy.server('s1')?.up).toBe(true);
    await reconciler.reconcile();
    expect(log.warn).not.toHaveBeenCalled();
  });

  it('no failed node is removed, as HAProxy may reach it by now', async () => {
    haproxy.change('s1', { up: false });
    await reconciler.reconcile();
    haproxy.change('s1', { up: true });
    view = viewOf(backend('s1', { status: 'failed' }), backend('s2'));
    await reconciler.reconcile({ mayReadLater: true });
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready', 's2 ready']);
  });

  it('HAProxy is read when it has another process', async () => {
    haproxy.servers.clear();
    haproxy.worker += 1;
    view = viewOf(backend('s1'), backend('s2', { state: 'draining' }));
    await reconciler.reconcile({ mayReadLater: true });
    expect(haproxy.readings).toBe(1);
    expect(modes()).toEqual(['s1 ready', 's2 maint']);
  });
});

describe('drift', () => {
  beforeEach(async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
  });

  it.each([
    ['a server was drained', () => haproxy.change('s1', { mode: 'drain' })],
    ['a weight was changed', () => haproxy.change('s1', { weight: 7 })],
    ['a check was turned off', () => haproxy.change('s1', { checked: false })],
    ['a server was deleted', () => void haproxy.servers.delete('web/s1')],
    ['a server was added', () => void haproxy.servers.set('web/s9', current('s9'))],
    [
      'a server was added and not enabled',
      () => void haproxy.servers.set('web/s9', current('s9', { mode: 'maint' })),
    ],
  ])('by hand is corrected and logged once: %s', async (_, drift) => {
    drift();
    await reconciler.reconcile();
    await reconciler.reconcile();
    expect([...haproxy.servers.values()]).toEqual([
      expect.objectContaining({
        name: expect.stringMatching(/s[12]/),
        mode: 'ready',
        weight: 1,
        checked: true,
      }),
      expect.objectContaining({
        name: expect.stringMatching(/s[12]/),
        mode: 'ready',
        weight: 1,
        checked: true,
      }),
    ]);
    expect(log.warn).toHaveBeenCalledOnce();
    expect(log.warn.mock.lastCall?.[0]).toMatchObject({ cause: 'it was changed manually' });
  });

  it('by a restart of HAProxy is corrected, and logged as such', async () => {
    haproxy.servers.clear();
    haproxy.worker += 1;
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready', 's2 ready']);
    expect(log.warn.mock.lastCall?.[0]).toMatchObject({ cause: 'it was restarted' });
  });

  it('does not include steps that had to wait', async () => {
    view = viewOf(backend('s1'), backend('s2', { status: 'left' }));
    haproxy.change('s2', { inFlight: 1 });
    await reconciler.reconcile();
    haproxy.change('s2', { inFlight: 0 });
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready']);
    expect(log.warn).not.toHaveBeenCalled();
  });

  it('does not include changes of the members', async () => {
    view = viewOf(backend('s1'), backend('s3'), backend('s2', { status: 'left' }));
    await reconciler.reconcile();
    expect(log.warn).not.toHaveBeenCalled();
  });
});

describe('after a failure', () => {
  it('a step that was rejected is tried again', async () => {
    view = viewOf(backend('s1'), backend('s2'));
    haproxy.nextFailure = new BalancerError('STEP_REFUSED', 'no');
    expect((await reconciler.reconcile()).problem).toContain('no');
    expect(modes()).toEqual(['s2 ready']);
    expect((await reconciler.reconcile()).problem).toBeUndefined();
    expect(modes()).toEqual(['s1 ready', 's2 ready']);
  });

  it('a rejected step does not stop the others', async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
    haproxy.rejects = (step) => step.do === 'add';
    events.length = 0;
    view = viewOf(backend('s1', { state: 'draining' }), backend('s2'), backend('s3'));
    const state = await reconciler.reconcile();
    expect(modes()).toEqual(['s1 maint', 's2 ready']);
    expect(state.problem).toContain('refused');
    expect(state.rejectedSteps).toEqual(['add s3']);
    expect(state.current?.servers.size).toBe(2);
    haproxy.servers.set('web/s3', current('s3'));
    expect((await reconciler.reconcile()).rejectedSteps).toBeUndefined();
    expect(eventNames()).toEqual(['s1 draining', 's3 ready', 's3 applied']);
  });

  it('no further step is tried while HAProxy does not respond', async () => {
    view = viewOf(backend('s1'), backend('s2'));
    haproxy.nextFailure = new BalancerError('HAPROXY_UNREACHABLE', 'away');
    await reconciler.reconcile();
    expect(haproxy.applied).toEqual([]);
    expect(eventNames()).toEqual(['s1 ready', 's2 ready']);
  });

  it('a node that restarted while HAProxy did not respond is up afterwards', async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
    haproxy.change('s1', { up: false });
    haproxy.change('s2', { up: false });
    view = viewOf(backend('s1', { boot: 'b2' }), backend('s2', { boot: 'b2' }));
    haproxy.nextFailure = new BalancerError('HAPROXY_UNREACHABLE', 'away');
    await reconciler.reconcile();
    await reconciler.reconcile();
    expect([...haproxy.servers.values()].map(({ up }) => up)).toEqual([true, true]);
  });

  it('the registered servers are updated while HAProxy does not respond', async () => {
    haproxy.isDown = true;
    view = viewOf(backend('s1'));
    const { registered: servers, problem } = await reconciler.reconcile();
    expect(servers.map(({ name }) => name)).toEqual(['s1']);
    expect(problem).toContain('HAProxy is down');
    haproxy.isDown = false;
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready']);
  });

  it('a server that cannot be deleted yet is deleted later, and is not a problem', async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
    view = viewOf(backend('s1'), backend('s2', { status: 'left' }));
    haproxy.nextFailure = new BalancerError('SERVER_BUSY', 'busy');
    haproxy.change('s2', { mode: 'maint' });
    expect((await reconciler.reconcile()).problem).toBeUndefined();
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready']);
  });
});

it('a drain by query is applied at the next reconciliation, and holds until the tags decide', async () => {
  view = viewOf(backend('s1'), backend('s2'));
  await reconciler.reconcile();
  reconciler.drain('s1', 'b1');
  await reconciler.reconcile();
  expect(modes()).toEqual(['s1 maint', 's2 ready']);
  view = viewOf(backend('s1', { state: 'draining' }), backend('s2'));
  await reconciler.reconcile();
  view = viewOf(backend('s1'), backend('s2'));
  await reconciler.reconcile();
  expect(modes()).toEqual(['s1 ready', 's2 ready']);
});

describe('several services', () => {
  const shop = (name: string, more: Parameters<typeof backend>[1] = {}) =>
    backend(name, { service: 'shop', claims: [{ route: '/shop', since: 5 }], ...more });
  const withShop = () => {
    haproxy.configured = new Set(['web', 'shop']);
  };

  it('the servers and routes of a new one wait until HAProxy has a backend for it', async () => {
    view = viewOf(backend('s1'), shop('s2'));
    expect((await reconciler.reconcile()).problem).toBeUndefined();
    expect([...haproxy.servers.keys()]).toEqual(['web/s1']);
    expect(haproxy.routeMap).toEqual(new Map([['/', 'web']]));
    expect(reconciler.content.needed).toEqual(new Set(['web', 'shop']));
    withShop();
    await reconciler.reconcile();
    expect([...haproxy.servers.keys()]).toEqual(['web/s1', 'shop/s2']);
    expect(haproxy.routeMap?.get('/shop/')).toBe('shop');
    expect(eventNames()).toEqual(['s1 ready', 's2 ready', 's1 applied', 's2 applied']);
  });

  it('a route passes on before the servers of its last service are removed', async () => {
    withShop();
    view = viewOf(backend('s1'), shop('s2', { claims: [{ route: '/', since: 5 }] }));
    await reconciler.reconcile();
    expect(haproxy.routeMap).toEqual(new Map([['/', 'web']]));
    haproxy.applied.length = 0;
    view = viewOf(backend('s1', { state: 'draining' }), shop('s2', { claims: [{ route: '/', since: 5 }] }));
    await reconciler.reconcile();
    expect(haproxy.applied.map((step) => step.do)).toEqual(['set-routes', 'maint']);
    expect(haproxy.routeMap).toEqual(new Map([['/', 'shop']]));
  });

  it('a node that is not ready yet needs its backend soon, not now', async () => {
    view = viewOf(backend('s1'), shop('s2', { state: 'starting' }));
    await reconciler.reconcile();
    expect(reconciler.content.needed).toEqual(new Set(['web']));
    expect(reconciler.content.neededSoon).toEqual(new Set(['web', 'shop']));
  });

  it('routes that were changed by hand are corrected', async () => {
    view = viewOf(backend('s1'));
    await reconciler.reconcile();
    haproxy.routeMap = new Map([['/', 'other']]);
    await reconciler.reconcile();
    expect(haproxy.routeMap).toEqual(new Map([['/', 'web']]));
    expect(log.warn.mock.lastCall?.[0]).toMatchObject({ cause: 'it was changed manually' });
  });
});

it('a restarted node is in rotation at once, although HAProxy had found it down', async () => {
  view = viewOf(backend('s1'), backend('s2'));
  await reconciler.reconcile();
  haproxy.change('s1', { up: false });
  view = viewOf(backend('s1', { boot: 'b2' }), backend('s2'));
  events.length = 0;
  await reconciler.reconcile();
  expect(eventNames()).toEqual(['s1 ready', 's1 applied']);
  expect(haproxy.server('s1')).toMatchObject({ mode: 'ready', up: true });
  haproxy.change('s1', { up: false });
  await reconciler.reconcile();
  expect(haproxy.server('s1')).toMatchObject({ up: false });
});

it('reconciliations run one after the other', async () => {
  view = viewOf(backend('s1'));
  await Promise.all([reconciler.reconcile(), reconciler.reconcile()]);
  expect(haproxy.applied.map((step) => step.do)).toEqual(['add', 'set-routes']);
});

describe('a node that this balancer does not reach', () => {
  it('gets no requests until it is reached', async () => {
    view = viewOf(backend('s1'), backend('s2'));
    nodes.unreachable.set('s1', 'was not found');
    nodes.unknown.add('s2');
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 maint', 's2 maint']);
    expect(reconciler.state.desired).toMatchObject([{ cause: 'was not found' }, {}]);
    nodes.unreachable.clear();
    nodes.unknown.clear();
    await reconciler.reconcile({ mayReadLater: true });
    expect(modes()).toEqual(['s1 ready', 's2 ready']);
    expect(log.warn).not.toHaveBeenCalled();
  });

  it('stays in rotation until a new handler has checked it, unless it was restarted', async () => {
    restartHandler([registered('s1'), registered('s2')]);
    haproxy.servers.set('web/s1', current('s1'));
    haproxy.servers.set('web/s2', current('s2'));
    nodes.unknown.add('s1').add('s2');
    view = viewOf(backend('s1'), backend('s2', { boot: 'b2' }));
    await reconciler.reconcile();
    expect(modes()).toEqual(['s1 ready', 's2 maint']);
  });

  it('is replaced by the one at its address', async () => {
    view = viewOf(backend('s1'));
    await reconciler.reconcile();
    nodes.unreachable.set('s1', 'was not found');
    view = viewOf(backend('s1'), backend('s2', { address: '10.0.0.1' }));
    await reconciler.reconcile();
    await reconciler.reconcile();
    expect(modes()).toEqual(['s2 ready']);
  });
});

describe('a service without nodes', () => {
  const shop = { service: 'shop', claims: [{ route: 'shop.example.com', since: 1 }] };
  const routes = () => Object.fromEntries(haproxy.routeMap ?? []);

  beforeEach(async () => {
    haproxy.configured = new Set(['web', 'shop', 'late']);
    view = viewOf(backend('s1'), backend('s2', shop));
    await reconciler.reconcile();
    view = viewOf(backend('s1'), backend('s2', { ...shop, status: 'left' }));
    await reconciler.reconcile();
    view = viewOf(backend('s1'));
    await reconciler.reconcile();
  });

  it('keeps its routes, so that no other service receives their requests', async () => {
    expect(routes()).toEqual({ '/': 'web', 'shop.example.com/': 'shop' });
    const { away } = reconciler.state;
    expect(away).toMatchObject([{ service: 'shop' }]);
    view = viewOf(backend('s1'), backend('s3', shop));
    await reconciler.reconcile();
    expect(reconciler.state.away).toEqual([]);
    expect(routes()).toEqual({ '/': 'web', 'shop.example.com/': 'shop' });
  });

  it('loses them to one that has nodes and requests them', async () => {
    view = viewOf(backend('s1'), backend('s3', { ...shop, service: 'late' }));
    await reconciler.reconcile();
    expect(routes()).toEqual({ '/': 'web', 'shop.example.com/': 'late' });
    expect(reconciler.state.away).toEqual([]);
  });

  it('releases them when it is removed, which has to wait for its nodes', async () => {
    expect(await reconciler.forget('web')).toBe(false);
    expect(await reconciler.forget('shop')).toBe(true);
    await reconciler.reconcile();
    expect(routes()).toEqual({ '/': 'web' });
  });

  it('is removed with those of its nodes that failed', async () => {
    view = viewOf(backend('s1', { status: 'failed' }));
    expect(await reconciler.forget('web')).toBe(true);
    await reconciler.reconcile();
    expect(routes()).toEqual({ 'shop.example.com/': 'shop' });
  });
});

describe('a hung node', () => {
  const isMarked = () => haproxy.routeMap?.has('HUNG:web/s2');
  beforeEach(async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
    nodes.hung.add('s2');
    await reconciler.reconcile();
  });

  it('is out of rotation until it recovers', async () => {
    expect([modes(), isMarked()]).toEqual([['s1 ready', 's2 maint'], true]);
    nodes.hung.clear();
    await reconciler.reconcile();
    expect([modes(), isMarked()]).toEqual([['s1 ready', 's2 ready'], false]);
  });

  it('returns when it is the last one', async () => {
    view = viewOf(backend('s1', { state: 'draining' }), backend('s2'));
    await reconciler.reconcile();
    expect([modes(), isMarked()]).toEqual([['s1 maint', 's2 ready'], false]);
  });

  it('stays marked after its removal, for as long as requests wait there', async () => {
    haproxy.change('s2', { inFlight: 1 });
    view = viewOf(backend('s1'), backend('s2', { status: 'failed' }));
    await reconciler.reconcile();
    expect([eventNames().at(-1), isMarked()]).toEqual(['s2 gone', true]);
    haproxy.change('s2', { inFlight: 0 });
    await reconciler.reconcile();
    await reconciler.reconcile();
    expect([modes(), isMarked()]).toEqual([['s1 ready'], false]);
  });
});

describe('the requests that wait at an unreachable node', () => {
  async function areMoved() {
    await reconciler.reconcile();
    return haproxy.routeMap?.has('HUNG:web/s2');
  }
  beforeEach(async () => {
    view = viewOf(backend('s1'), backend('s2'));
    await reconciler.reconcile();
    haproxy.change('s2', { inFlight: 1 });
  });

  it.each(['alive', 'failed'] as const)(
    'move if it is silent, and gossip reports it as %s',
    async (status) => {
      view = viewOf(backend('s1'), backend('s2', { status }));
      nodes.silent.add('s2');
      expect([await areMoved(), await areMoved()]).toEqual([true, true]);
    },
  );

  it('stay if it only refuses new connections', async () => {
    nodes.unreachable.set('s2', 'refuses connections');
    expect(await areMoved()).toBe(false);
  });

  it('stay if no other node can take them', async () => {
    nodes.silent.add('s1').add('s2');
    expect(await areMoved()).toBe(false);
  });
});
