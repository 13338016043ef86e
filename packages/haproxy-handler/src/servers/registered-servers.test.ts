import type { Member } from '@rollcall/membership';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { backend, balancerMember, registered, upFrom, viewOf } from '../examples.ts';
import type { RegisteredServer } from '../server.ts';
import type { IsUp } from './reachability.ts';
import { type Registration, type RegistrationInput, registerServers } from './registered-servers.ts';

const GRACE_MS = 30_000;
const NOW = 1_000_000;

/** All others are up. */
function register(input: Partial<RegistrationInput>): Registration {
  return registerServers({
    previous: [],
    view: undefined,
    isFresh: true,
    isUp: () => true,
    drains: new Map(),
    now: NOW,
    failedGraceMs: GRACE_MS,
    self: { name: 'ha', ports: [80, 1936] },
    ...input,
  });
}

const modes = ({ servers }: Registration) => servers.map(({ name, mode }) => `${name} ${mode}`);
const names = ({ servers }: Registration) => servers.map(({ name }) => name);
const down = (...servers: string[]) =>
  upFrom(Object.fromEntries(servers.map((name) => [`web/${name}`, false])));
const failed = (name: string, since: number, more: Partial<RegisteredServer> = {}) =>
  registered(name, { failedSince: since, ...more });

describe('a server is added', () => {
  it('for a ready node, with the values of its tags', () => {
    const view = viewOf(backend('s1', { port: 8080, weight: 7, boot: 'b9' }));
    expect(register({ view }).servers).toEqual([
      {
        name: 's1',
        backend: 'web',
        service: 'web',
        routes: [{ route: '/', since: 0 }],
        address: '10.0.0.1',
        port: 8080,
        weight: 7,
        mode: 'ready',
        boot: 'b9',
        since: NOW,
        cause: 'reports that it is ready',
      },
    ]);
  });

  it.each([
    ['is starting', backend('s1', { state: 'starting' })],
    ['is draining', backend('s1', { state: 'draining' })],
    ['is leaving', backend('s1', { status: 'leaving' })],
    ['has left', backend('s1', { status: 'left' })],
    ['has failed', backend('s1', { status: 'failed' })],
    ['is no backend', { ...balancerMember, name: 's1' }],
    ['is rejected', { name: 's1', address: '10.0.0.1', status: 'alive', refused: 'x' } as const],
  ])('not for a node that %s', (_, member) => {
    expect(names(register({ view: viewOf(member) }))).toEqual([]);
  });
});

describe('a server leaves the rotation, or is removed, when its node is', () => {
  const previous = [registered('s1'), registered('s2')];
  it.each([
    ['draining', backend('s1', { state: 'draining' }), ['s1 maint', 's2 ready']],
    ['not ready any more', backend('s1', { state: 'starting' }), ['s1 maint', 's2 ready']],
    ['leaving', backend('s1', { status: 'leaving' }), ['s1 maint', 's2 ready']],
    ['gone', backend('s1', { status: 'left' }), ['s2 ready']],
    ['serving something else', backend('s1', { service: 'db' }), ['s1 ready', 's2 ready']],
    ['of another role', { ...balancerMember, name: 's1' }, ['s2 ready']],
    ['restarted and not ready', backend('s1', { boot: 'b2', state: 'starting' }), ['s2 ready']],
  ])('%s', (_, member, expected) => {
    expect(modes(register({ previous, view: viewOf(member, backend('s2')) }))).toEqual(expected);
  });

  it('with the reason', () => {
    const view = viewOf(backend('s1', { status: 'left' }), backend('s2', { state: 'draining' }));
    const { servers, removed } = register({ previous, view });
    expect(removed).toEqual([{ name: 's1', cause: 'has left' }]);
    expect(servers[0]?.cause).toBe('reports that it is draining');
  });

  describe('nodes that fail their own check stay when no other is left', () => {
    const unready = viewOf(backend('s1', { state: 'starting' }), backend('s2', { state: 'draining' }));
    it('in rotation, unlike draining ones', () => {
      expect(modes(register({ previous, view: unready }))).toEqual(['s1 ready', 's2 maint']);
    });
    it('but not if they requested a drain', () => {
      const drains = new Map([['s1', { boot: 'b1', at: NOW }]]);
      expect(modes(register({ previous, view: unready, drains }))).toEqual(['s1 maint', 's2 maint']);
    });
    it('but a node that was never ready is not added', () => {
      expect(modes(register({ view: viewOf(backend('s1', { state: 'starting' })) }))).toEqual([]);
    });
  });

  it('a node that is ready again is back', () => {
    const before = [registered('s1', { mode: 'maint' })];
    expect(modes(register({ previous: before, view: viewOf(backend('s1')) }))).toEqual(['s1 ready']);
  });

  it('a restarted node replaces its former instance', () => {
    const view = viewOf(backend('s1', { boot: 'b2', address: '10.0.0.9' }), backend('s2'));
    expect(register({ previous, view }).servers[0]).toMatchObject({
      boot: 'b2',
      address: '10.0.0.9',
      since: NOW,
    });
  });

  it('a node keeps the time at which it was first ready', () => {
    expect(register({ previous, view: viewOf(backend('s1'), backend('s2')) }).servers[0]?.since).toBe(0);
  });
});

describe('a drain that was requested by query', () => {
  const drains = new Map([['s1', { boot: 'b1', at: NOW }]]);
  it('is not cancelled by a view that still has the state ready', () => {
    const previous = [registered('s1'), registered('s2')];
    const view = viewOf(backend('s1'), backend('s2'));
    expect(modes(register({ previous, view, drains }))).toEqual(['s1 maint', 's2 ready']);
  });
  it('holds without any view', () => {
    expect(modes(register({ previous: [registered('s1')], drains }))).toEqual(['s1 maint']);
  });
  it('is for one instance of the node', () => {
    expect(modes(register({ view: viewOf(backend('s1', { boot: 'b2' })), drains }))).toEqual(['s1 ready']);
  });
});

describe('no server is removed', () => {
  const previous = [registered('s1'), registered('s2')];
  it.each([
    ['no view', undefined],
    ['an empty view', { members: [] }],
    ['a view of the balancer alone', viewOf()],
  ])('%s', (_, view) => {
    expect(modes(register({ previous, view }))).toEqual(['s1 ready', 's2 ready']);
  });
  it('when its tags become invalid', () => {
    const view = viewOf({ name: 's1', address: '10.0.0.1', status: 'alive', refused: 'port' }, backend('s2'));
    expect(modes(register({ previous, view }))).toEqual(['s1 ready', 's2 ready']);
  });
});

describe('a failed node', () => {
  const previous = [registered('s1'), registered('s2'), registered('s3')];
  const view = viewOf(backend('s1', { status: 'failed' }), backend('s2'), backend('s3'));

  it('stays for the grace period while it is up', () => {
    expect(register({ previous, view }).servers[0]).toMatchObject({ mode: 'ready', failedSince: NOW });
    const later = [failed('s1', NOW - GRACE_MS + 1), ...previous.slice(1)];
    expect(names(register({ previous: later, view }))).toContain('s1');
  });
  it('is removed when the balancer does not reach it either', () => {
    const { servers, removed } = register({ previous, view, isUp: down('s1') });
    expect(servers.map(({ name }) => name)).toEqual(['s2', 's3']);
    expect(removed).toEqual([
      { name: 's1', cause: 'is not responding to the other nodes, and the balancer cannot reach it either' },
    ]);
  });
  it('is removed after the grace period', () => {
    const later = [failed('s1', NOW - GRACE_MS), ...previous.slice(1)];
    expect(names(register({ previous: later, view }))).toEqual(['s2', 's3']);
  });
  it('stays, even after the grace period, while no server is up', () => {
    const later = [failed('s1', NOW - GRACE_MS), ...previous.slice(1)];
    const next = register({ previous: later, view, isUp: down('s1', 's2', 's3') });
    expect(names(next)).toEqual(['s1', 's2', 's3']);
  });
  it('stays for the grace period while HAProxy does not respond', () => {
    expect(names(register({ previous, view, isUp: () => undefined }))).toContain('s1');
  });
  it('returns at once', () => {
    const later = [failed('s1', NOW - 5), ...previous.slice(1)];
    const back = register({ previous: later, view: viewOf(backend('s1'), backend('s2'), backend('s3')) });
    expect(back.servers[0]).not.toHaveProperty('failedSince');
  });
  it('is removed when another node has its address', () => {
    const successor = backend('s4', { address: '10.0.0.1' });
    const next = register({ previous, view: viewOf(...view.members.slice(1), successor) });
    expect(names(next)).toEqual(['s2', 's3', 's4']);
    expect(next.rejected).toEqual([]);
  });
});

describe('when more than half fail at once', () => {
  const previous = [failed('s1', 0), failed('s2', 0), registered('s3')];
  const view = viewOf(
    backend('s1', { status: 'failed' }),
    backend('s2', { status: 'failed' }),
    backend('s3'),
  );
  it('those that are up stay, even after the grace period', () => {
    expect(names(register({ previous, view }))).toEqual(['s1', 's2', 's3']);
  });
  it('those that are down are removed', () => {
    expect(names(register({ previous, view, isUp: down('s1') }))).toEqual(['s2', 's3']);
  });
  it('none is removed by old check results', () => {
    expect(names(register({ previous, view, isUp: down('s1'), isFresh: false }))).toEqual(['s1', 's2', 's3']);
  });
  it('the last ones stay, even when they are down', () => {
    const all = viewOf(...['s1', 's2', 's3'].map((name) => backend(name, { status: 'failed' })));
    const next = register({ previous, view: all, isUp: down('s1', 's2', 's3') });
    expect(names(next)).toEqual(['s1', 's2', 's3']);
  });
});

describe('rejects, without affecting the others,', () => {
  it("nodes with another node's address and port: the one that serves there keeps them", () => {
    const previous = [registered('s2', { address: '10.0.0.7', since: 5 })];
    const view = viewOf(backend('s1', { address: '10.0.0.7' }), backend('s2', { address: '10.0.0.7' }));
    const next = register({ previous, view });
    expect(names(next)).toEqual(['s2']);
    expect(next.rejected).toEqual([{ name: 's1', reason: '10.0.0.7:3000 belongs to s2' }]);
  });
  it.each([
    ['its own address', '10.0.0.100', 80],
    ['its own address', '10.0.0.100', 1936],
    ['loopback', '127.0.0.1', 80],
    ['loopback', '::1', 80],
  ])("nodes at a port of the balancer's own, by %s", (_, address, port) => {
    const next = register({ view: viewOf(backend('s1', { address, port }), backend('s2')) });
    expect(names(next)).toEqual(['s2']);
    expect(next.rejected[0]?.reason).toContain("the balancer's own ports");
  });
  it('members whose tags are rejected', () => {
    const view = viewOf({ name: 's1', address: '10.0.0.1', status: 'alive', refused: 'tag port: no' });
    expect(register({ view }).rejected).toEqual([{ name: 's1', reason: 'tag port: no' }]);
  });
});

describe('several services', () => {
  const shop = { backend: 'shop', service: 'shop' };
  it('a node is in the backend of its service, or in one for TCP', () => {
    const view = viewOf(
      backend('s1', { service: 'shop' }),
      backend('s2', { service: 'db', claims: [{ route: 'tcp:5432', since: 7 }] }),
    );
    expect(register({ view }).servers).toMatchObject([
      { name: 's1', ...shop, routes: [{ route: '/', since: 0 }] },
      { name: 's2', backend: 'tcp:db', service: 'db', routes: [{ route: 'tcp:5432', since: 7 }] },
    ]);
  });
  it('a node that changes its service changes its backend', () => {
    const view = viewOf(backend('s1', { service: 'shop', boot: 'b2' }));
    expect(register({ previous: [registered('s1')], view }).servers).toMatchObject([{ name: 's1', ...shop }]);
  });
  it('each keeps its last servers independently of the others', () => {
    const previous = [registered('s1', shop), registered('s2'), registered('s3'), registered('s4')];
    const others = [backend('s2'), backend('s3'), backend('s4')];
    const isUp = upFrom({ 'shop/s1': false });
    const failed = register({
      previous,
      isUp,
      view: viewOf(backend('s1', { service: 'shop', status: 'failed' }), ...others),
    });
    expect(names(failed)).toContain('s1');
    const unready = register({
      previous,
      view: viewOf(backend('s1', { service: 'shop', state: 'starting' }), ...others),
    });
    expect(modes(unready)).toContain('s1 ready');
  });

  describe('one whose servers have all failed', () => {
    const failedNodes = (since: number) => [failed('s1', since, shop), failed('s2', since, shop)];
    const members = ['s1', 's2'].map((name) => backend(name, { service: 'shop', status: 'failed' }));
    const view = viewOf(...members, backend('s3'));
    const over = NOW - GRACE_MS;
    const found = { 'shop/s1': false, 'shop/s2': false };
    const isUp = upFrom(found);

    it('loses them after the grace period when another service has a server that is up', () => {
      const previous = [...failedNodes(over), registered('s3')];
      const next = register({ previous, view, isUp });
      expect(names(next)).toEqual(['s3']);
      expect(next.removed.map(({ name }) => name)).toEqual(['s1', 's2']);
      expect(
        names(register({ previous: [...failedNodes(over + 1), registered('s3')], view, isUp })),
      ).toContain('s1');
    });
    it('keeps those that are up, as more than half have failed', () => {
      const previous = [...failedNodes(over), registered('s3')];
      expect(names(register({ previous, view, isUp: upFrom({ 'shop/s2': false }) }))).toEqual(['s1', 's3']);
    });
    it.each<[string, Member, IsUp]>([
      ['has failed, too', backend('s3', { status: 'failed' }), isUp],
      ['is not reached either', backend('s3'), upFrom({ ...found, 'web/s3': false })],
      ['drains', backend('s3', { state: 'draining' }), isUp],
    ])('keeps them while the other one %s', (_, other, isUp) => {
      const previous = [...failedNodes(over), registered('s3')];
      const next = register({ previous, view: viewOf(...members, other), isUp });
      expect(names(next)).toEqual(['s1', 's2', 's3']);
    });
  });
});

describe('for any changes of the members', () => {
  const status = fc.constantFrom('alive', 'leaving', 'left', 'failed' as const);
  const state = fc.constantFrom('starting', 'ready', 'draining' as const);
  const member = fc.record({
    name: fc.constantFrom('s1', 's2', 's3', 's4'),
    status,
    state,
    boot: fc.constantFrom('b1', 'b2'),
  });
  const view = fc
    .uniqueArray(member, { selector: ({ name }) => name })
    .map((members) => viewOf(...members.map(({ name, ...more }) => backend(name, more))));
  const checks = fc
    .dictionary(fc.constantFrom('s1', 's2', 's3', 's4'), fc.boolean())
    .map((each) => Object.entries(each).map(([name, up]): [string, boolean] => [`web/${name}`, up]))
    .map((found) => upFrom(Object.fromEntries(found)));

  it('the same members once more change nothing', () => {
    fc.assert(
      fc.property(view, view, checks, (first, second, found) => {
        const previous = register({ view: first }).servers;
        const once = register({ previous, view: second, isUp: found });
        const twice = register({ previous: once.servers, view: second, isUp: found });
        expect(twice.servers).toEqual(once.servers);
        expect(twice.removed).toEqual([]);
      }),
    );
  });
  it('a backend only becomes empty when its nodes leave or drain', () => {
    fc.assert(
      fc.property(view, checks, (next, found) => {
        const previous = ['s1', 's2', 's3', 's4'].map((name) => registered(name));
        const { servers } = register({ previous, view: next, isUp: found });
        const said = (name: string) =>
          next.members.some((each) => each.name === name && 'tags' in each && each.status !== 'failed');
        const silent = previous.some(({ name }) => !said(name));
        const isAnyReady = servers.some(({ mode }) => mode === 'ready');
        expect(isAnyReady || !silent).toBe(true);
      }),
    );
  });
  it('a node that is alive, ready and not rejected is in rotation', () => {
    fc.assert(
      fc.property(view, view, checks, (first, second, found) => {
        const next = register({ previous: register({ view: first }).servers, view: second, isUp: found });
        const ready = second.members.filter(
          (each) =>
            each.status === 'alive' && 'tags' in each && 'state' in each.tags && each.tags.state === 'ready',
        );
        expect(modes(next)).toEqual(expect.arrayContaining(ready.map(({ name }) => `${name} ready`)));
      }),
    );
  });
});
