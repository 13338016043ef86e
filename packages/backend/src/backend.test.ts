import { EventEmitter } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type BackendAnnouncement, type Context, steadyNow } from '@rollcall/handler';
import type { View } from '@rollcall/membership';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Backend } from './backend.ts';
import type { StateBefore } from './status.ts';
import type { BackendConfig } from './variables.ts';

/** The messages of the node in their order: announced states, the nodes that it spreads them to, and queries. */
let sent: string[];
let announcedRoutes: BackendAnnouncement['claims'];
let problems: (string | undefined)[];
let status: number;
let app: Server;
let port: number;
let backend: Backend;
let cluster: EventEmitter;
/** Called when the members are refreshed. */
let onRefresh: () => void;

const view: View = {
  members: [
    { name: 'ha', address: '10.0.0.2', status: 'alive', tags: { role: 'balancer', boot: 'b2' } },
    { name: 's1', address: '10.0.0.3', status: 'alive', tags: { role: 'member', boot: 'b1' } },
  ],
};

/** Another node of the service, which has had the route for long. */
const older: View['members'][number] = {
  name: 's2',
  address: '10.0.0.4',
  status: 'alive',
  tags: {
    role: 'backend',
    boot: 'b3',
    service: 'shop',
    port: 1,
    state: 'ready',
    weight: 1,
    check: { by: 'tcp' },
    claims: [{ route: '/', since: 7 }],
  },
};

const wasReady: StateBefore = {
  state: 'ready',
  readiness: { ready: true, since: 0, failures: 0 },
  routes: [{ route: '/', since: 7 }],
};

function startBackend(before?: StateBefore): Backend {
  const silent = () => undefined;
  cluster = new EventEmitter();
  const context = {
    config: { port, check: { by: 'http', path: '/' }, weight: 7, service: 'shop', routes: ['/'] },
    node: { name: 's1', boot: 'b1' },
    log: { info: silent, warn: silent, debug: silent },
    cluster: Object.assign(cluster, {
      spread: async (names: string[]) => sent.push(`spread to ${names}`),
      refresh: async () => onRefresh(),
    }),
    queries: {
      ask: async (query: { name: string }, _: unknown, { nodes }: { nodes: string[] }) => {
        sent.push(`${query.name}?`);
        const answer = query.name === 'drain' ? { applied: true, inFlight: 0 } : { idle: true, inFlight: 0 };
        return { answers: new Map(nodes.map((node) => [node, answer])), refused: new Map(), missing: [] };
      },
    },
    announce: async (announcement: BackendAnnouncement) => {
      sent.push(announcement.state);
      announcedRoutes = announcement.claims;
    },
    statusChanged: silent,
    healthy: (problem?: string) => problems.push(problem),
  };
  return new Backend(context as unknown as Context<BackendConfig>, ['app'], before);
}

/** Waits until the node has sent exactly this. */
const hasSent = (...expected: string[]) =>
  vi.waitFor(() => expect(sent).toEqual(expected), { timeout: 60_000, interval: 10 });

const budget = () => ({ signal: new AbortController().signal, deadline: steadyNow() + 60_000 });

beforeEach(async () => {
  // A stalled process would exceed the timeout of a check.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  sent = [];
  problems = [];
  status = 200;
  onRefresh = () => undefined;
  app = createServer((_, response) => response.writeHead(status).end());
  await new Promise<void>((resolve) => app.listen(0, '127.0.0.1', resolve));
  ({ port } = app.address() as AddressInfo);
  backend = startBackend();
  backend.viewChanged(view);
});

afterEach(async () => {
  await backend.close();
  await new Promise((resolve) => app.close(resolve));
  vi.useRealTimers();
});

it('announces the node when its app is ready, to the balancers directly', async () => {
  await hasSent('ready', 'spread to ha');
  expect(backend.status()).toMatchObject({ service: 'shop', state: 'ready', app: { ready: true } });
  expect(problems.at(-1)).toBeUndefined();
});

it('sends its state to the balancers as soon as it knows them', async () => {
  await backend.close();
  sent = [];
  backend = startBackend();
  await hasSent('ready');
  backend.viewChanged(view);
  backend.viewChanged(view);
  await hasSent('ready', 'spread to ha');
});

it('announces that the app is no longer ready, and reports why', async () => {
  await hasSent('ready', 'spread to ha');
  status = 503;
  await hasSent('ready', 'spread to ha', 'starting', 'spread to ha');
  const lastProblem = `GET / responded with 503 on port ${port}`;
  expect(backend.status()).toMatchObject({ state: 'starting', app: { ready: false, lastProblem } });
  expect(problems.at(-1)).toBe(`the app is not ready: ${lastProblem}`);
});

it('announces the time since when its service has a route, even when it learns that late', async () => {
  await hasSent('ready', 'spread to ha');
  const ownTime = announcedRoutes?.[0]?.since ?? 0;
  expect(ownTime).toBeGreaterThan(7);
  backend.viewChanged({ members: [...view.members, older] });
  await hasSent('ready', 'spread to ha', 'ready');
  expect(announcedRoutes).toEqual([{ route: '/', since: 7 }]);
  expect(backend.status().routes).toEqual([{ route: '/', since: '1970-01-01T00:00:00.007Z' }]);
});

it('drains until no balancer has a request in flight, and stays drained', async () => {
  await hasSent('ready', 'spread to ha');
  sent = [];
  await backend.drain(budget());
  await vi.waitFor(
    () => expect(sent.sort()).toEqual(['drain?', 'draining', 'idle?', 'spread to ha']),
    60_000,
  );
  status = 503;
  backend.refresh();
  await vi.waitFor(() => expect(backend.status().app.ready).toBe(false), { timeout: 60_000 });
  expect(backend.status()).toMatchObject({
    state: 'draining',
    drain: { balancers: [{ node: 'ha', applied: true, inFlight: 0 }] },
  });
});

it('is drained by a balancer that it only sees during the drain', async () => {
  backend.viewChanged({ members: [...view.members.filter(({ name }) => name !== 'ha'), older] });
  onRefresh = () => backend.viewChanged(view);
  await backend.drain(budget());
  expect(sent).toContain('idle?');
  expect(backend.status().drain).toMatchObject({ balancers: [{ node: 'ha', applied: true }] });
});

it('has the state of its app again when a drain is cancelled', async () => {
  await hasSent('ready', 'spread to ha');
  await backend.drain(budget());
  await backend.undrain();
  expect(backend.status()).toMatchObject({ state: 'ready' });
  expect(backend.status().drain).toBeUndefined();
  expect(sent.slice(-2)).toEqual(['ready', 'spread to ha']);
});

it('announces its routes with a new time after it was drained', async () => {
  await backend.close();
  backend = startBackend(wasReady);
  backend.viewChanged(view);
  expect(backend.status().routes).toEqual([{ route: '/', since: '1970-01-01T00:00:00.007Z' }]);
  await backend.drain(budget());
  const undrainedAt = Date.now();
  await backend.undrain();
  expect(announcedRoutes?.[0]?.since).toBeGreaterThanOrEqual(undrainedAt);
});

it("announces the time of its service's other nodes when its drain is cancelled", async () => {
  await hasSent('ready', 'spread to ha');
  backend.viewChanged({ members: [...view.members, older] });
  await backend.drain(budget());
  await backend.undrain();
  expect(announcedRoutes).toEqual([{ route: '/', since: 7 }]);
});

it('uses only current members when its drain is cancelled, as another service may have its routes', async () => {
  await hasSent('ready', 'spread to ha');
  backend.viewChanged({ members: [...view.members, older] });
  await backend.drain(budget());
  onRefresh = () => backend.viewChanged(view);
  const undrainedAt = Date.now();
  await backend.undrain();
  expect(announcedRoutes?.[0]?.since).toBeGreaterThanOrEqual(undrainedAt);
});

it('stays drained when it stops while a drain is cancelled', async () => {
  await hasSent('ready', 'spread to ha');
  await backend.drain(budget());
  const undrained = backend.undrain();
  await backend.drain(budget());
  await undrained;
  expect(backend.status().state).toBe('draining');
});

it('stays drained when its handler is restarted', async () => {
  await hasSent('ready', 'spread to ha');
  sent = [];
  await backend.close();
  backend = startBackend({ ...wasReady, state: 'draining' });
  backend.viewChanged(view);
  await hasSent('draining', 'spread to ha');
  await backend.undrain();
  expect(backend.status()).toMatchObject({ state: 'ready' });
});

describe('after a handler that was killed', () => {
  beforeEach(async () => {
    await backend.close();
    sent = [];
  });

  it('stays ready when one check fails, but not when the next fails, too', async () => {
    status = 503;
    backend = startBackend(wasReady);
    backend.viewChanged(view);
    expect(backend.status()).toMatchObject({ state: 'ready', app: { since: '1970-01-01T00:00:00.000Z' } });
    await hasSent('ready', 'spread to ha', 'starting', 'spread to ha');
  });

  it('informs the balancers at once when the app has also exited', async () => {
    await new Promise((resolve) => app.close(resolve));
    backend = startBackend(wasReady);
    backend.viewChanged(view);
    await hasSent('starting', 'spread to ha');
  });

  it('is drained by the balancers even when it stops before it knows them', async () => {
    backend = startBackend(wasReady);
    const drained = backend.drain(budget());
    await hasSent('draining');
    backend.viewChanged(view);
    await drained;
    expect(sent.toSorted()).toEqual(['drain?', 'draining', 'idle?', 'spread to ha']);
  });

  it('stops draining at the timeout if it still knows no balancer', async () => {
    backend = startBackend(wasReady);
    await backend.drain({ signal: AbortSignal.abort(), deadline: 0 });
    expect(backend.status()).toMatchObject({ state: 'draining', drain: { balancers: [] } });
    expect(sent).not.toContain('drain?');
  });
});

describe('while it joins', () => {
  beforeEach(async () => {
    await backend.close();
    sent = [];
    onRefresh = () => expect.unreachable('there was a refresh');
    backend = startBackend();
  });

  it('does not wait for balancers when it stops before it was ready', async () => {
    await backend.drain(budget());
    expect(sent).not.toContain('drain?');
  });

  it('is drained by a balancer that it only sees during the drain', async () => {
    await hasSent('ready');
    const drained = backend.drain(budget());
    // Enough time for the drain to end by mistake.
    await new Promise(setImmediate);
    onRefresh = () => undefined;
    backend.viewChanged(view);
    cluster.emit('view');
    await drained;
    expect(sent).toContain('idle?');
  });
});

it('is not ready in a crash loop, although its app passes the check', async () => {
  await hasSent('ready', 'spread to ha');
  for (const secondsAgo of [60, 40, 20, 0]) {
    backend.servicesChanged([
      { name: 'app', up: true, ready: true, held: false, since: Date.now() - secondsAgo * 1000 },
    ]);
  }
  await hasSent('ready', 'spread to ha', 'starting', 'spread to ha');
  expect(problems.at(-1)).toBe('the app is not ready: app is in a crash loop');
});
