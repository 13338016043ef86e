import { setTimeout as pause } from 'node:timers/promises';
import { type Context, hostUsage, readDisk, steadyNow } from '@rollcall/handler';
import { type Config, MONITOR_DIRECTORY } from './config.ts';
import { MINUTE } from './judge/finding.ts';
import { withRecovery } from './judge/incidents.ts';
import { judge, NO_MEMORY } from './judge/judge.ts';
import { ContainerWatch, dockerNetwork } from './observe/containers.ts';
import { observeNodes } from './observe/nodes.ts';
import type { SeenNode } from './observe/observation.ts';
import { failureAfter, Outbox } from './outbox.ts';
import {
  containersOf,
  type MonitorRequest,
  type MonitorStatus,
  type Problem,
  QUIET_SECONDS_MAX,
} from './protocol.ts';
import { type Store, withBackups } from './state.ts';
import { ping } from './webhook/webhook.ts';

/** After a reboot, the other containers get this many checks to start. */
const STARTUP = 2 * MINUTE;
const REJECTED_RETRY = 5 * MINUTE;
/** Once messages have been stuck for this many checks, a missing heartbeat is the only way to tell anyone. */
const STUCK = 15 * MINUTE;
/** A little longer than one attempt to deliver a message. */
const RESPONSE_TIMEOUT_MS = 12_000;

/** Checks the app at intervals, and takes the requests of the CLI. */
export class Monitor {
  readonly #context: Context<unknown>;
  readonly #config: Config;
  readonly #store: Store;
  readonly #outbox: Outbox;
  readonly #containers: ContainerWatch;
  #memory = NO_MEMORY;
  #nodes: readonly SeenNode[] = [];
  #checks = 0;
  #stuckChecks = 0;
  /** These two are on the monotonic clock. */
  #nextAt = 0;
  #quietUntil: number;
  /** A command may begin and end between two checks. */
  #wasQuiet = false;
  #unaffected: readonly string[] = [];
  #heartbeatFailure: Problem | undefined;

  constructor(context: Context<unknown>, config: Config, store: Store) {
    this.#context = context;
    this.#config = config;
    this.#store = store;
    this.#outbox = new Outbox(config, store, context.log);
    this.#containers = new ContainerWatch(dockerNetwork(), context.node.name);
    const remainingMs = Math.min(store.state.quietUntil - Date.now(), QUIET_SECONDS_MAX * 1000);
    this.#quietUntil = steadyNow() + Math.max(remainingMs, STARTUP * config.intervalMs);
  }

  /** Resolves after the signal has aborted. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#nextAt = steadyNow() + this.#config.intervalMs;
      await this.#check(signal).catch((err) => {
        if (!signal.aborted) this.#context.log.error({ err }, 'cannot check the app');
      });
      while (!signal.aborted && steadyNow() < this.#nextAt) {
        const pauseMs = await this.#containers.sample();
        await pause(Math.max(1, Math.min(pauseMs, this.#nextAt - steadyNow())));
      }
    }
    await this.#outbox.close();
  }

  async take({
    quietSeconds,
    unaffected = [],
    expected,
    backups = {},
    event,
  }: MonitorRequest): Promise<void> {
    if (quietSeconds !== undefined) {
      this.#quietUntil = steadyNow() + quietSeconds * 1000;
      this.#wasQuiet = true;
      this.#unaffected = unaffected;
    }
    // The sooner a new container is seen to be a server, the sooner its exit counts.
    if (expected) this.#nextAt = 0;
    const sent = this.#outbox.add(event ? [event] : [], {
      ...(expected && { expected }),
      ...(quietSeconds !== undefined && { quietUntil: Date.now() + quietSeconds * 1000 }),
      backups: withBackups(this.#store.state.backups, Object.entries(backups)),
    });
    await Promise.race([sent, pause(RESPONSE_TIMEOUT_MS, undefined, { ref: false })]);
    this.#context.statusChanged();
  }

  status(): MonitorStatus {
    const { incidents, expected, backups, outbox, rejected, webhookFailure } = this.#store.state;
    const open = incidents.map((each) => withRecovery(each, this.#memory.streaks));
    return {
      problems: [...open, webhookFailure ?? [], this.#heartbeatFailure ?? []]
        .flat()
        .map(({ kind, subject, text, since }) => ({ kind, subject, text, since })),
      backups: expected.services
        .filter(({ kind }) => kind === 'backup')
        .map(({ service }) => backups.find((each) => each.service === service) ?? { service }),
      undelivered: outbox.length + rejected.length,
      expected,
    };
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { queries, statusChanged } = this.#context;
    const view = this.#context.view();
    if (!view) return;
    const wasQuiet = this.#wasQuiet;
    this.#wasQuiet = false;
    const [nodes, containers, ...disks] = await Promise.all([
      observeNodes(view, this.#nodes, queries, signal),
      this.#containers.check(containersOf(this.#store.state.expected), this.#store.state.servers),
      readDisk(MONITOR_DIRECTORY),
      readDisk('/'),
    ]);
    // When the host shuts down, the other containers stop too.
    if (signal.aborted) return;
    const { state, memory, notices } = judge(this.#store.state, this.#memory, {
      seen: {
        now: Date.now(),
        nodes,
        containers,
        disks: disks.flatMap((disk) => disk ?? []),
        host: this.#config.resources ? hostUsage() : undefined,
      },
      isQuiet: wasQuiet || this.#wasQuiet || steadyNow() < this.#quietUntil,
      unaffected: this.#unaffected,
      intervalMs: this.#config.intervalMs,
    });
    this.#nodes = nodes;
    this.#memory = memory;
    void this.#outbox.add(notices, state);
    if (this.#checks % REJECTED_RETRY === 0) void this.#outbox.retryRejected();
    this.#stuckChecks = state.webhookFailure && this.status().undelivered > 0 ? this.#stuckChecks + 1 : 0;
    // Only a monitor that completes its checks sends heartbeats.
    if (this.#checks % MINUTE === 0 && this.#stuckChecks < STUCK) void this.#sendHeartbeat(signal);
    this.#checks += 1;
    statusChanged();
  }

  async #sendHeartbeat(signal: AbortSignal): Promise<void> {
    const { heartbeat, ca } = this.#config;
    if (heartbeat === undefined) return;
    const delivery = await ping({ url: heartbeat, ca });
    if (!signal.aborted)
      this.#heartbeatFailure = failureAfter(delivery, this.#heartbeatFailure, 'heartbeat', this.#context.log);
  }
}
