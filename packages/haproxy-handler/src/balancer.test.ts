import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { steadyNow } from '@rollcall/handler';
import { type AnswerHandler, drainQuery, idleQuery, type Query, type View } from '@rollcall/membership';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Balancer, type BalancerOptions } from './balancer.ts';
import { makeConfiguration } from './configuration/render.ts';
import { builtInTemplate, LastKnownGoodTemplate, type TemplateSource } from './configuration/templates.ts';
import { ConfigurationUpdater } from './configuration/updater.ts';
import { backend, TestReachability, viewOf } from './examples.ts';
import { WEB_ALONE } from './haproxy/backends-and-ports.ts';
import { InMemoryHaproxy } from './haproxy/in-memory-haproxy.ts';
import { EventHistory } from './history/event-history.ts';
import { Lock } from './lock.ts';
import { Reconciler } from './reconciliation/reconciler.ts';
import { NodeResponseCounter } from './requests/node-responses.ts';
import type { NodeConnections } from './servers/node-connections.ts';
import { NodeFiles } from './servers/node-files.ts';

let directory: string;
let haproxy: InMemoryHaproxy;
let view: View | undefined;
let role: Balancer;
let problem: string | undefined;
let template: TemplateSource;
/** The reason why HAProxy rejects a configuration. */
const complaint = vi.fn(async (): Promise<string | undefined> => undefined);
const warn = vi.fn();
const handlers = new Map<string, AnswerHandler<unknown, unknown>>();
const services = { down: vi.fn(async () => ({ killed: false })), up: vi.fn(), signal: vi.fn() };

/** Starts a balancer in a new directory. */
async function start(first: View | undefined): Promise<void> {
  directory = await mkdtemp(join(tmpdir(), 'balancer-'));
  haproxy = new InMemoryHaproxy();
  const settings = { adminPort: null, hardStopSeconds: 60 };
  haproxy.fingerprint = makeConfiguration(builtInTemplate, {
    ...settings,
    servers: [],
    sections: WEB_ALONE,
  }).fingerprint;
  vi.clearAllMocks();
  template = builtInTemplate;
  view = first;
  handlers.clear();
  const log = { debug() {}, info() {}, warn, error() {} };
  const lock = new Lock();
  const configuration = new ConfigurationUpdater({
    paths: {
      configuration: join(directory, 'haproxy.cfg'),
      candidate: join(directory, 'candidate.cfg'),
      routeMap: join(directory, 'routes.map'),
      upToDateMark: join(directory, 'up-to-date'),
    },
    settings,
    check: complaint,
    portProblem: async () => undefined,
    readTemplate: async () => template,
    lastKnownGood: new LastKnownGoodTemplate(join(directory, 'last-known-good.json')),
    haproxy,
    lock,
    service: { endedAt: async () => undefined, up: async () => {} },
    log,
    minReloadIntervalMs: 0,
  });
  role = new Balancer({
    responses: new NodeResponseCounter(),
    context: {
      node: { name: 'ha', boot: 'b1' },
      config: { template: undefined, adminPort: undefined, failedGraceSeconds: 30, hardStopSeconds: 60 },
      log,
      queries: {
        answer: (query: Query<unknown, unknown>, handler: never) => handlers.set(query.name, handler),
      },
      services,
      view: () => view,
      statusChanged() {},
      healthy: (current?: string) => {
        problem = current;
      },
    } as unknown as BalancerOptions['context'],
    haproxy,
    lock,
    connections: () => Object.assign(new TestReachability(), { close() {} }) as unknown as NodeConnections,
    reconciler: (own) =>
      new Reconciler({
        ...own,
        haproxy,
        view: () => view,
        self: { name: 'ha', ports: [80] },
        failedGraceMs: 30_000,
        lock,
        log,
        now: steadyNow,
        registered: [],
        away: [],
        unavailable: () => configuration.backends.unavailable,
        inMaintenance: () => new Set(),
      }),
    maintenance: { services: new Set(), follow: () => {}, update: async () => [] },
    configuration,
    nodeFiles: new NodeFiles(join(directory), log),
    history: new EventHistory(join(directory, 'history.json'), log),
    awayServicesPath: join(directory, '.away.json'),
    removedServicesPath: join(directory, '.removed'),
    startProblem: undefined,
    idleClientsMs: 10,
  });
  await role.reconcile();
}

async function end(): Promise<void> {
  vi.useRealTimers();
  await role.close();
  await rm(directory, { recursive: true });
}

beforeEach(() => start(viewOf(backend('s1'), backend('s2'))));
afterEach(end);

/** Creates a task that finishes when the test releases it. */
function defer() {
  let begin = () => {};
  let end = () => {};
  const begun = new Promise<void>((resolve) => {
    begin = resolve;
  });
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { begun, ended, begin: () => begin(), end: () => end() };
}

const ask = (query: { name: string }, node: string, boot = 'b1', from = node) =>
  handlers.get(query.name)?.(
    { node, boot },
    {
      from,
      signal: AbortSignal.timeout(60_000),
    },
  );

it('its status has the servers and their histories', () => {
  expect(role.status()).toMatchObject({
    servers: [
      {
        node: 's1',
        boot: 'b1',
        address: '10.0.0.1',
        port: 3000,
        state: 'ready',
        up: true,
        inFlight: 0,
        suspect: false,
        service: 'web',
      },
      { node: 's2' },
    ],
    services: [{ service: 'web', routes: ['/'] }],
    refused: [],
    refusedClaims: [],
    reloads: { count: 0 },
    runtimeChanges: 3,
    stories: { s1: [{ what: 'ready' }, { what: 'applied' }], s2: [{ what: 'ready' }, { what: 'applied' }] },
  });
});

it('has written all files when it is closed', async () => {
  await role.close();
  expect((await readdir(directory)).sort()).toEqual([
    '.away.json',
    'haproxy.cfg',
    'history.json',
    'last-known-good.json',
    'routes.map',
    's1',
    's2',
    'up-to-date',
  ]);
});

it('retries a rejected template on request only', async () => {
  await rm(join(directory, 'haproxy.cfg'), { force: true });
  complaint.mockResolvedValueOnce('unknown keyword');
  role.refresh();
  await role.close();
  expect(role.status().templateProblem).toContain('unknown keyword');
  complaint.mockClear();
  role.servicesChanged();
  await role.close();
  expect(complaint).not.toHaveBeenCalled();
  role.refresh();
  await role.close();
  expect(complaint).toHaveBeenCalled();
});

describe('a node that requests a drain', () => {
  it('is out of rotation by the time its query is answered', async () => {
    haproxy.change('s1', { inFlight: 3 });
    expect(await ask(drainQuery, 's1')).toEqual({ applied: true, inFlight: 3 });
    expect(haproxy.server('s1')?.mode).toBe('maint');
  });
  it('learns that nothing is in flight when this instance has no server', async () => {
    haproxy.change('s1', { inFlight: 3 });
    expect(await ask(drainQuery, 's1', 'b0')).toEqual({ applied: true, inFlight: 0, idle: true });
    expect(await ask(drainQuery, 's9')).toEqual({ applied: true, inFlight: 0, idle: true });
    expect(haproxy.server('s1')?.mode).toBe('ready');
  });
  it('cannot drain another node', async () => {
    await expect(ask(drainQuery, 's1', 'b1', 's2')).rejects.toMatchObject({ code: 'DRAIN_REFUSED' });
    expect(haproxy.server('s1')?.mode).toBe('ready');
  });
  it('is out of rotation even when HAProxy rejects another change', async () => {
    haproxy.rejects = (step) => step.do === 'add';
    view = viewOf(backend('s1'), backend('s2'), backend('s0'));
    expect(await ask(drainQuery, 's1')).toEqual({ applied: true, inFlight: 0, idle: true });
  });
  it('is not reported as out of rotation while HAProxy does not respond', async () => {
    haproxy.isDown = true;
    expect(await ask(drainQuery, 's1')).toEqual({ applied: false, inFlight: 0 });
  });
});

describe('a node that queries whether it is idle', () => {
  it('gets an answer when it is idle', async () => {
    haproxy.change('s1', { inFlight: 1 });
    const answer = ask(idleQuery, 's1');
    haproxy.change('s1', { inFlight: 0 });
    expect(await answer).toEqual({ idle: true, inFlight: 0 });
  });
  it('is idle when this instance has no server', async () => {
    haproxy.change('s1', { inFlight: 1 });
    expect(await ask(idleQuery, 's1', 'b0')).toEqual({ idle: true, inFlight: 0 });
  });
});

it('the node has a problem while HAProxy does not respond, and none afterwards', async () => {
  haproxy.isDown = true;
  await role.reconcile();
  expect(problem).toContain('HAProxy is down');
  haproxy.isDown = false;
  await role.reconcile();
  expect(problem).toBeUndefined();
});

describe('when it stops', () => {
  const budget = () => ({ signal: AbortSignal.timeout(60_000), deadline: steadyNow() + 60_000 });
  /** Lets the budget expire when the balancer has counted the requests in flight and counts them again. */
  async function drainUntilTimeout(): Promise<void> {
    const countStreams = vi.spyOn(haproxy, 'countStreams');
    const timeout = new AbortController();
    void role.drain({ ...budget(), signal: timeout.signal });
    await vi.waitUntil(() => countStreams.mock.calls.length > 1, 60_000);
    expect(services.signal).not.toHaveBeenCalled();
    timeout.abort();
    await vi.waitFor(() => expect(services.signal).toHaveBeenCalledWith('haproxy', 'SIGTERM'), 60_000);
  }
  it('lets HAProxy complete the requests in flight, and the node stays healthy', async () => {
    await role.drain(budget());
    expect(services.down).toHaveBeenCalledWith('haproxy');
    haproxy.isDown = true;
    await role.reconcile();
    expect(problem).toBeUndefined();
    expect(await ask(drainQuery, 's1')).toEqual({ applied: true, inFlight: 0 });
  });
  it('sends no command to a HAProxy that is ending, as its master would log an alert', async () => {
    const countStreams = vi.spyOn(haproxy, 'countStreams');
    await role.drain(budget());
    expect(countStreams).not.toHaveBeenCalled();
  });
  it('waits for a running reload, whose new process would accept connections', async () => {
    template = { ...builtInTemplate, text: `# other\n${builtInTemplate.text}` };
    const reload = defer();
    haproxy.onReload = async () => {
      reload.begin();
      await reload.ended;
    };
    role.refresh();
    await reload.begun;
    const drained = role.drain(budget());
    await new Promise(setImmediate);
    expect(services.down).not.toHaveBeenCalled();
    reload.end();
    await drained;
    expect(services.down).toHaveBeenCalled();
  });
  it('no longer reloads HAProxy', async () => {
    template = { ...builtInTemplate, text: `# other\n${builtInTemplate.text}` };
    const check = defer();
    complaint.mockImplementationOnce(async () => {
      check.begin();
      await check.ended;
      return undefined;
    });
    role.refresh();
    await check.begun;
    await role.drain(budget());
    check.end();
    await role.close();
    expect(haproxy.reloads).toBe(0);
  });
  it('no longer polls HAProxy', async () => {
    await end();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
    await start(viewOf(backend('s1'), backend('s2')));
    // HAProxy is read often while first requests are expected.
    await role.reconcile();
    await role.drain(budget());
    const { readings } = haproxy;
    await vi.advanceTimersByTimeAsync(60_000);
    expect(haproxy.readings).toBe(readings);
  });
  it('stops HAProxy when nothing is in flight, because idle clients would keep it running', async () => {
    let end = () => {};
    services.down.mockImplementationOnce(
      () =>
        new Promise((resolve) => {
          end = () => resolve({ killed: false });
        }),
    );
    services.signal.mockImplementationOnce(async () => end());
    await role.drain(budget());
    expect(services.signal).toHaveBeenCalledWith('haproxy', 'SIGTERM');
  });
  it('counts requests that wait for a server as in flight', async () => {
    services.down.mockImplementationOnce(() => new Promise(() => {}));
    haproxy.waiting = 1;
    await drainUntilTimeout();
    expect(warn).toHaveBeenCalledWith({ inFlight: 1 }, expect.stringContaining('aborting the requests'));
  });
  it('does not count HAProxy as idle while it does not respond', async () => {
    services.down.mockImplementationOnce(() => new Promise(() => {}));
    haproxy.isDown = true;
    await drainUntilTimeout();
    expect(warn).toHaveBeenCalledWith(
      { inFlight: 'unknown' },
      expect.stringContaining('aborting the requests'),
    );
  });
  it('can be cancelled', async () => {
    await role.drain(budget());
    await role.undrain();
    expect(services.up).toHaveBeenCalledWith('haproxy');
  });
});

describe("HAProxy's start", () => {
  const pending = {
    name: 's2',
    address: '10.0.0.2',
    status: 'alive',
    refused: 'not yet',
    isPending: true,
  } as const;
  /** A balancer writes its files when it closes. */
  const mayStart = async () => {
    await role.close();
    return (await readdir(directory)).includes('up-to-date');
  };
  beforeEach(async () => {
    await end();
    vi.useFakeTimers({ toFake: ['performance'] });
    await start(undefined);
  });

  it('waits for the members, and for their details', async () => {
    expect(await mayStart()).toBe(false);
    view = { members: [backend('s1'), pending] };
    expect(await mayStart()).toBe(false);
    view = viewOf(backend('s1'), backend('s2'));
    expect(await mayStart()).toBe(true);
  });

  it('does not wait for longer than 10 s', async () => {
    vi.advanceTimersByTime(10_001);
    expect(await mayStart()).toBe(true);
  });
});
