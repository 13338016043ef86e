import { EventEmitter, once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Change, Cluster, Tags, View } from '@rollcall/membership';
import type { ServiceMonitor, ServiceStatus, Supervisor } from '@rollcall/supervision';
import { pino } from 'pino';
import { describe, expect, it, vi } from 'vitest';
import { EventLog } from './event-log.ts';
import { Host } from './host.ts';
import { MemoryMonitor } from './memory-monitor.ts';
import { type Before, type Context, defineHandler, type Role, type RunningRole } from './role.ts';
import type { NodeStatus } from './status.ts';
import { StatusFile } from './status-file.ts';
import { steadyNow } from './steady-now.ts';

const view: View = {
  members: [{ name: 's1', address: '10.0.0.3', status: 'alive', tags: { role: 'greeter', boot: 'b1' } }],
};
const joined: Change[] = view.members.map((member) => ({ kind: 'joined', member }));

/** A cluster without an agent, whose members the test sets. */
class FakeCluster {
  readonly tags: Tags[] = [];
  readonly queries = {};
  refreshes = 0;
  #view: View | undefined;
  #problem: string | undefined;
  readonly #events = new EventEmitter();

  view = () => this.#view;
  problem = () => this.#problem;
  on(event: string, listener: (...args: unknown[]) => void) {
    this.#events.on(event, listener);
  }
  async setTags(tags: Tags) {
    this.tags.push(tags);
  }
  async refresh() {
    this.refreshes += 1;
  }
  async left() {}
  async close() {}
  setView(next: View, changes: readonly Change[]) {
    this.#view = next;
    this.#events.emit('view', next, changes);
  }
  setProblem(problem: string | undefined) {
    this.#problem = problem;
    this.#events.emit('problem');
  }
}

interface Options extends Pick<Role, 'backendTags'> {
  drainSeconds?: number;
  isContainerStopping?: boolean;
  before?: Before;
  /** Called while the role starts; `written` reads the status file. */
  onStart?: (context: Context<unknown>, written: () => Promise<NodeStatus>) => Promise<void>;
}

async function hosted(hooks: RunningRole, options: Options = {}) {
  const { drainSeconds = 60, isContainerStopping = false, before, onStart, ...more } = options;
  const directory = mkdtempSync(join(tmpdir(), 'rollcall-host-'));
  const cluster = new FakeCluster();
  const logged: Record<string, unknown>[] = [];
  const statusFile = new StatusFile(
    { status: join(directory, 'status.json'), healthy: join(directory, 'healthy') },
    (error) => expect.unreachable(error.message),
  );
  const status = async (): Promise<NodeStatus> => {
    await statusFile.close();
    return JSON.parse(readFileSync(join(directory, 'status.json'), 'utf8'));
  };
  let context: Context<unknown> | undefined;
  let servicesChanged: (statuses: readonly ServiceStatus[]) => void = () =>
    expect.unreachable('the services are not watched');
  const serviceMonitor = {
    watch: (changed: typeof servicesChanged) => {
      servicesChanged = changed;
    },
    close: () => undefined,
  } as unknown as ServiceMonitor;
  const role = defineHandler({
    name: 'greeter',
    variables: {},
    services: [],
    ...more,
    start: async (given) => {
      context = given;
      await onStart?.(given, status);
      return hooks;
    },
  });
  const services = {
    down: vi.fn<Supervisor['down']>(() => new Promise(() => undefined)),
    signal: vi.fn<Supervisor['signal']>(async () => undefined),
  };
  const host = new Host(role, {
    identity: { name: 's1', boot: 'b1' },
    identityServer: { port: 7846, details: '', heartbeats: { hasSubscribers: false, report() {} } },
    agentPorts: [7946, 7373],
    log: pino({}, { write: (line: string) => logged.push(JSON.parse(line)) }),
    cluster: cluster as unknown as Cluster,
    services: services as unknown as Supervisor,
    serviceMonitor,
    memoryMonitor: new MemoryMonitor(() => undefined, pino({ enabled: false })),
    eventLog: new EventLog(join(directory, 'serf.log'), (error) => expect.unreachable(error.message)),
    statusFile,
    drainSeconds,
    isContainerStopping: () => isContainerStopping,
    config: {},
    ...(before && { before }),
  });
  await host.start();
  if (!context) throw new Error('the role was not started');
  return { host, cluster, services, logged, status, context, directory, servicesChanged };
}

describe('the host of a role', () => {
  it('announces its role and instance ID', async () => {
    const { cluster } = await hosted({});
    expect(cluster.tags).toEqual([{ role: 'greeter', boot: 'b1' }]);
  });

  it('announces a backend of any type as a backend, and reports its type to people', async () => {
    const tags = { service: 'web', port: 80, state: 'starting', weight: 1, check: { by: 'tcp' } } as const;
    const { cluster, context, status } = await hosted({}, { backendTags: () => tags });
    await context.announce({ ...tags, state: 'ready' });
    expect(cluster.tags).toEqual([
      { ...tags, role: 'backend', boot: 'b1', identityPort: 7846 },
      { ...tags, role: 'backend', boot: 'b1', identityPort: 7846, state: 'ready' },
    ]);
    expect(await status()).toMatchObject({ role: 'backend', type: 'greeter' });
  });

  it('is starting, and not healthy, until its agent has responded', async () => {
    const { cluster, status } = await hosted({});
    expect(await status()).toMatchObject({
      phase: 'starting',
      problem: 'the Serf agent has not responded yet',
    });
    cluster.setView(view, joined);
    const now = await status();
    expect(now).toMatchObject({
      phase: 'running',
      members: [{ name: 's1', role: 'greeter', status: 'alive' }],
    });
    expect(now.problem).toBeUndefined();
  });

  it('passes the view to the role, and its changes to the event log', async () => {
    const views: View[] = [];
    const { cluster, directory } = await hosted({ viewChanged: (seen) => views.push(seen) });
    cluster.setView(view, joined);
    expect(views).toEqual([view]);
    expect(readFileSync(join(directory, 'serf.log'), 'utf8')).toMatch(/ joined s1 10\.0\.0\.3 greeter\n$/);
  });

  it("logs an error in one of the role's hooks, and runs on", async () => {
    const { cluster, logged, status } = await hosted({
      viewChanged: () => {
        throw new Error('broken hook');
      },
    });
    cluster.setView(view, joined);
    expect(await status()).toMatchObject({ phase: 'running' });
    expect(logged).toContainEqual(expect.objectContaining({ msg: "the role's viewChanged failed" }));
  });

  it('drains once for several requests, and can undo it', async () => {
    let drains = 0;
    let undrains = 0;
    const { host, status } = await hosted({
      drain: async () => {
        drains += 1;
      },
      undrain: async () => {
        undrains += 1;
      },
    });
    await Promise.all([host.drain(), host.drain()]);
    expect(drains).toBe(1);
    expect(await status()).toMatchObject({ phase: 'drained' });
    await host.undrain();
    expect(await status()).toMatchObject({ phase: 'running' });
    await host.undrain();
    expect(undrains).toBe(1);
  });

  it('cancels a drain in progress, and never reports it as complete', async () => {
    const undrain = vi.fn();
    const { host, status, logged } = await hosted({
      drain: async ({ signal, canceled = signal }) => void (await once(canceled, 'abort')),
      undrain,
    });
    await Promise.all([host.drain(), host.undrain(), host.undrain()]);
    expect(undrain).toHaveBeenCalledOnce();
    expect(await status()).toMatchObject({ phase: 'running' });
    expect(logged.map(({ msg }) => msg)).toEqual(['canceling the drain']);
  });

  it('stays drained if a drain follows the cancellation at once', async () => {
    const undrain = vi.fn();
    const { host, status } = await hosted({ undrain });
    await Promise.all([host.drain(), host.undrain(), host.drain()]);
    expect(undrain).not.toHaveBeenCalled();
    expect(await status()).toMatchObject({ phase: 'drained' });
  });

  it('drains again when it stops, which cannot be undone', async () => {
    const deadlines: number[] = [];
    const undrain = vi.fn();
    const { host, status } = await hosted({
      drain: async ({ deadline }) => void deadlines.push(deadline),
      undrain,
    });
    await host.drain();
    const requestedAt = steadyNow();
    const stopped = host.stop(requestedAt);
    await host.undrain();
    await stopped;
    expect(deadlines).toEqual([expect.any(Number), requestedAt + 60_000]);
    expect(undrain).not.toHaveBeenCalled();
    expect(await status()).toMatchObject({ phase: 'stopped' });
  });

  it('drains a node again that was drained under an earlier handler, and reports that from the start', async () => {
    let drains = 0;
    const before = { isDraining: true, roleStatus: { greeted: 3 } };
    const { host, cluster, context, status } = await hosted(
      {
        drain: async () => {
          drains += 1;
        },
      },
      { before },
    );
    expect(context.before).toEqual(before);
    cluster.setView(view, joined);
    expect(await status()).toMatchObject({ phase: expect.stringMatching(/^drain(ing|ed)$/) });
    await host.drain();
    expect(drains).toBe(1);
    expect(await status()).toMatchObject({ phase: 'drained' });
  });

  it('keeps the status of an earlier handler until its own role has started', async () => {
    const before = { isDraining: false, roleStatus: { greeted: 3 } };
    let atStart: unknown;
    const { status } = await hosted(
      {},
      {
        before,
        onStart: async (context, written) => {
          context.statusChanged();
          atStart = (await written()).roleStatus;
        },
      },
    );
    expect(atStart).toEqual({ greeted: 3 });
    expect((await status()).roleStatus).toBeNull();
  });

  it('counts the drain budget from the request to stop', async () => {
    let deadline = 0;
    const { host } = await hosted({
      drain: async (budget) => {
        deadline = budget.deadline;
      },
    });
    const requestedAt = steadyNow() - 10_000;
    await host.stop(requestedAt);
    expect(deadline).toBe(requestedAt + 60_000);
  });

  it.each([
    ['ends its agent as soon as others know that it has left', { isContainerStopping: true }, 1],
    ['leaves the agent to s6 when no time is left', { isContainerStopping: true, drainSeconds: 0 }, 0],
    ['keeps the agent when the handler stops alone', {}, 0],
  ])('%s', async (_what, options, times) => {
    const { host, services } = await hosted({}, options);
    await host.stop(steadyNow());
    expect(services.down).toHaveBeenCalledTimes(times);
    expect(services.signal).toHaveBeenCalledTimes(times);
  });

  it('logs a drain that exceeds its budget, and continues the stop', async () => {
    const { host, logged, status } = await hosted(
      { drain: () => new Promise(() => undefined) },
      { drainSeconds: 0 },
    );
    await host.drain();
    expect(await status()).toMatchObject({ phase: 'drained' });
    expect(logged).toContainEqual(
      expect.objectContaining({ msg: 'the drain exceeded its timeout; continuing without it' }),
    );
  });

  it("reports the role's problem and status", async () => {
    const { cluster, context, status } = await hosted({ status: () => ({ greeted: 3 }) });
    cluster.setView(view, joined);
    context.healthy('nothing to greet with');
    expect(await status()).toMatchObject({ problem: 'nothing to greet with', roleStatus: { greeted: 3 } });
    context.healthy();
    expect((await status()).problem).toBeUndefined();
  });

  it('reports why the node cannot join before the problem that follows from it', async () => {
    const { cluster, context, status } = await hosted({});
    cluster.setView(view, joined);
    context.healthy('nothing to greet with');
    cluster.setProblem('a different gossip key');
    expect((await status()).problem).toBe('a different gossip key');
    cluster.setProblem(undefined);
    expect((await status()).problem).toBe('nothing to greet with');
  });

  it('refreshes the members and the role on request', async () => {
    let refreshes = 0;
    const { host, cluster } = await hosted({
      refresh: () => {
        refreshes += 1;
      },
    });
    host.refresh();
    expect([refreshes, cluster.refreshes]).toEqual([1, 1]);
  });

  it('hosts a role that uses the deprecated names', async () => {
    const lookAgain = vi.fn();
    const { host, cluster, context } = await hosted({ lookAgain });
    host.refresh();
    await context.room.lookAgain();
    expect(lookAgain).toHaveBeenCalledOnce();
    expect(cluster.refreshes).toBe(2);
  });

  it('reports a changed service to the role', async () => {
    const changed = vi.fn();
    const { servicesChanged, status } = await hosted({ servicesChanged: changed });
    const app = { name: 'app', up: false, ready: false, held: false, since: 0 };
    servicesChanged([app]);
    expect(changed).toHaveBeenCalledOnce();
    expect((await status()).services).toMatchObject([app]);
  });
});
