import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import {
  BACKEND,
  type Change,
  type Cluster,
  detailsOf,
  diffViews,
  type IdentityServer,
  type OwnHeartbeats,
  roomOf,
  type Tags,
  type View,
} from '@rollcall/membership';
import type { ServiceMonitor, ServiceStatus, Supervisor } from '@rollcall/supervision';
import type { Logger } from 'pino';
import { refreshRole } from './deprecated.ts';
import type { EventLog } from './event-log.ts';
import type { MemoryMonitor } from './memory-monitor.ts';
import { type NodeReport, readDisk } from './report.ts';
import type { BackendAnnouncement, Before, NodeIdentity, Role, RunningRole } from './role.ts';
import { AGENT } from './services.ts';
import { duplicateNameProblem, nodeStatus, type Phase } from './status.ts';
import type { StatusFile } from './status-file.ts';
import { steadyNow } from './steady-now.ts';
import { type NodeUsage, readNodeUsage } from './usage.ts';

/** The grace period for a role's `drain` hook to return after the drain timeout. */
const OVERRUN_MS = 200;
/** Bounds on the wait for the agent to close its connections, which depends on the remaining drain time. */
const MAX_CLOSE_MS = 1000;
const MIN_CLOSE_MS = 100;
/** A leave takes up to 1.2 s. With less time, the agent leaves while the other services stop. */
const LEAVE_MS = 2000;

export interface HostParts {
  readonly identity: NodeIdentity;
  readonly identityServer: Pick<IdentityServer, 'port' | 'details'> & { readonly heartbeats: OwnHeartbeats };
  readonly agentPorts: readonly number[];
  readonly log: Logger;
  readonly cluster: Cluster;
  readonly services: Supervisor;
  readonly serviceMonitor: ServiceMonitor;
  readonly memoryMonitor: MemoryMonitor;
  readonly eventLog: EventLog;
  readonly statusFile: StatusFile;
  readonly drainSeconds: number;
  /** False if only the handler is stopping, in which case the agent stays in the cluster. */
  readonly isContainerStopping: () => boolean;
  readonly config: unknown;
  readonly before?: Before;
}

/** Hosts a role: gives it its context, calls its hooks, writes the node's status. */
export class Host {
  readonly #role: Role;
  readonly #parts: HostParts;
  #running: RunningRole | undefined;
  #announcedRole: string;
  #phase: Phase;
  #problem: string | undefined;
  #services: readonly ServiceStatus[] = [];
  #draining: Promise<void> | undefined;
  #cancel: AbortController | undefined;
  #stopping: Promise<void> | undefined;

  constructor(role: Role, parts: HostParts) {
    this.#role = role;
    this.#parts = parts;
    this.#announcedRole = role.name;
    this.#phase = parts.before?.isDraining ? 'draining' : 'starting';
  }

  async start(): Promise<void> {
    const { identity, agentPorts, log, cluster, services, serviceMonitor, config, before } = this.#parts;
    const { memoryMonitor } = this.#parts;
    cluster.on('problem', () => this.#writeStatus());
    await this.#announce(this.#role.backendTags?.(config as never, before));
    this.#running = await this.#role.start({
      config: config as never,
      node: identity,
      agentPorts,
      ...(before && { before }),
      log,
      cluster,
      room: roomOf(cluster),
      queries: cluster.queries,
      services,
      heartbeats: this.#parts.identityServer.heartbeats,
      view: () => cluster.view(),
      announce: (announcement) => this.#announce(announcement),
      statusChanged: () => this.#writeStatus(),
      healthy: (problem) => {
        this.#problem = problem;
        this.#writeStatus();
      },
    });
    cluster.on('view', (view, changes) => this.#viewChanged(view, changes));
    memoryMonitor.watch(() => this.#writeStatus());
    serviceMonitor.watch((statuses) => {
      // Check now, so that the status that reports an exit also reports an out-of-memory kill.
      memoryMonitor.check();
      this.#services = statuses;
      this.#writeStatus();
      void this.#hook('servicesChanged', () => this.#running?.servicesChanged?.(statuses));
    });
    const view = cluster.view();
    if (view) this.#viewChanged(view, diffViews(undefined, view));
    // Resume the drain that a previous handler started or completed.
    if (before?.isDraining) void this.drain();
    this.#writeStatus();
  }

  /** Drains the node within the drain timeout. Later calls wait for the same drain. */
  drain(): Promise<void> {
    const previous = this.#draining;
    if (previous && (this.#stopping || !this.#cancel?.signal.aborted)) return previous;
    this.#cancel = new AbortController();
    const { signal } = this.#cancel;
    const run = () => this.#drainOnce(steadyNow(), signal);
    this.#draining = previous ? previous.then(run) : run();
    return this.#draining;
  }

  /** Cancels the drain, and returns the node to rotation unless it is stopping or is drained again in the meantime. */
  async undrain(): Promise<void> {
    const draining = this.#draining;
    if (!draining || this.#stopping) return;
    this.#cancel?.abort();
    await draining;
    if (this.#stopping || this.#draining !== draining) return;
    this.#draining = undefined;
    this.#parts.log.info('canceling the drain');
    await this.#hook('undrain', () => this.#running?.undrain?.());
    if (!this.#draining && !this.#stopping) this.#setPhase('running');
  }

  async report(): Promise<NodeReport> {
    return {
      isHealthy: this.#problem === undefined,
      isDrained: this.#draining !== undefined,
      lastCrash: await this.#parts.services.lastCrash(this.#role.services.map(({ name }) => name)),
      disk: await readDisk('/'),
      role: await this.#running?.report?.(),
    };
  }

  usage(): NodeUsage {
    return { ...readNodeUsage(), killedAt: this.#parts.memoryMonitor.outOfMemory?.lastAt };
  }

  refresh(): void {
    void this.#parts.cluster.refresh();
    void this.#hook('refresh', () => this.#running && refreshRole(this.#running));
  }

  /**
   * Drains the node within the drain timeout. If the container is stopping, the agent leaves the cluster.
   *
   * @param requestedAt when the stop was requested, as a `steadyNow` timestamp
   */
  stop(requestedAt: number): Promise<void> {
    this.#stopping ??= this.#stopOnce(requestedAt);
    return this.#stopping;
  }

  async #stopOnce(requestedAt: number): Promise<void> {
    await this.#draining;
    // Drain again even if the node is already drained, because requests may still be in flight.
    this.#draining = this.#drainOnce(requestedAt);
    await this.#draining;
    const leftMs = requestedAt + this.#parts.drainSeconds * 1000 - steadyNow();
    const mayLeave = this.#parts.isContainerStopping() && leftMs >= LEAVE_MS;
    const leaving = mayLeave ? this.#leave(AbortSignal.timeout(Math.ceil(leftMs))) : undefined;
    this.#parts.serviceMonitor.close();
    this.#parts.memoryMonitor.close();
    await this.#hook('close', () => this.#running?.close?.());
    this.#setPhase('stopped');
    await this.#parts.statusFile.close();
    await leaving;
    const closed = this.#parts.cluster.close(Math.min(MAX_CLOSE_MS, Math.max(MIN_CLOSE_MS, leftMs / 2)));
    // The agent would only idle for another second, and any other signal makes it warn that it has not left.
    if (leaving) await this.#parts.services.signal(AGENT, 'SIGKILL').catch(() => undefined);
    await closed;
  }

  /** Resolves when the other members know that the node has left, or when its agent has exited. */
  async #leave(signal: AbortSignal): Promise<void> {
    const { cluster, services } = this.#parts;
    // Errors can be ignored: the agent exits with the container anyway.
    await Promise.race([services.down(AGENT), cluster.left(signal)]).catch(() => undefined);
  }

  async #drainOnce(requestedAt: number, canceled?: AbortSignal): Promise<void> {
    const { log, drainSeconds } = this.#parts;
    this.#setPhase('draining');
    const deadline = requestedAt + drainSeconds * 1000;
    const signal = AbortSignal.timeout(Math.max(0, Math.ceil(deadline - steadyNow())));
    const overrun = once(signal, 'abort').then(() => pause(OVERRUN_MS, 'over' as const, { ref: false }));
    const drain = this.#hook('drain', () => this.#running?.drain?.({ signal, deadline, canceled }));
    const ended = await Promise.race([drain, overrun]);
    if (ended === 'over') {
      log.warn({ drainSeconds }, 'the drain exceeded its timeout; continuing without it');
    }
    if (canceled?.aborted) return;
    log.info({ ms: Math.round(steadyNow() - requestedAt) }, 'drained');
    this.#setPhase('drained');
  }

  #viewChanged(view: View, changes: readonly Change[]): void {
    this.#parts.eventLog.write(changes, new Date());
    for (const { kind, member } of changes) {
      const refused = 'refused' in member ? { refused: member.refused } : {};
      this.#parts.log.info(
        { event: kind, member: member.name, address: member.address, ...refused },
        'membership',
      );
    }
    if (this.#phase === 'starting') this.#phase = 'running';
    void this.#hook('viewChanged', () => this.#running?.viewChanged?.(view, changes));
    this.#writeStatus();
  }

  async #announce(announcement: BackendAnnouncement | undefined): Promise<void> {
    const { cluster, identity, identityServer } = this.#parts;
    const { boot } = identity;
    const tags: Tags = announcement
      ? { ...announcement, role: BACKEND, boot, identityPort: identityServer.port }
      : { role: this.#role.name, boot };
    this.#announcedRole = tags.role;
    // Set the details before publishing the tags, which prompt other nodes to request them.
    identityServer.details = detailsOf(tags) ?? '';
    const announced = cluster.setTags(tags);
    if (cluster.view() === undefined) {
      // Do not wait for an agent that is still starting. It receives the tags once it is up.
      announced.catch(() => undefined);
      return;
    }
    await announced;
  }

  async #hook(name: string, call: () => void | Promise<void> | undefined): Promise<void> {
    try {
      await call();
    } catch (error) {
      this.#parts.log.error({ hook: name, err: error }, `the role's ${name} failed`);
    }
  }

  #setPhase(phase: Phase): void {
    this.#phase = phase;
    this.#writeStatus();
  }

  #writeStatus(): void {
    const { identity, cluster, statusFile, memoryMonitor, before } = this.#parts;
    const startProblem = this.#phase === 'starting' ? 'the Serf agent has not responded yet' : undefined;
    statusFile.write(() =>
      nodeStatus({
        identity,
        role: this.#announcedRole,
        type: this.#role.name,
        phase: this.#phase,
        view: cluster.view(),
        services: this.#services,
        // Node-level problems take precedence, because they can cause the role's problem.
        problem: memoryMonitor.explain(
          cluster.problem() ??
            duplicateNameProblem(identity, cluster.view()) ??
            this.#problem ??
            startProblem,
        ),
        outOfMemory: memoryMonitor.outOfMemory,
        // Keep the previous handler's status until the role has started, in case this one is killed too.
        roleStatus: this.#running ? this.#running.status?.() : before?.roleStatus,
      }),
    );
  }
}
