import type { Server } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { backendVariables, NO_PORT, type WorkerStatus } from '@rollcall/backend';
import { type ConfigOf, type Context, defineHandler, type Role, type RunningRole } from '@rollcall/handler';
import { isLiveBalancer } from '@rollcall/membership';
import { readIfPresent } from '@rollcall/templating/files';
import { type Config, MONITOR_CONFIG_FILE, MONITOR_DIRECTORY, parseConfig } from './config.ts';
import { FileStore } from './file-store.ts';
import { Monitor } from './monitor.ts';
import type { MonitorRequest, MonitorResponse, MonitorStatus } from './protocol.ts';
import { listenForBalancers, listenForRequests } from './servers.ts';

/** A deploy sets the variables of any worker. */
const variables = backendVariables({ port: NO_PORT, check: 'tcp', mayBeWorker: true });

/** How long a request waits for the monitor to get its volume. */
const START_TIMEOUT_MS = 5_000;

type MonitorContext = Context<ConfigOf<typeof variables>>;

interface RoleStatus extends Pick<WorkerStatus, 'service' | 'state' | 'hasEnded'> {
  readonly monitor: MonitorStatus | undefined;
}

export const role: Role = defineHandler({
  name: 'monitor',
  variables,
  services: [],
  start: (context) => MonitorNode.start(context),
});

/** To a deploy, this is a worker. It is ready while it waits for its predecessor, whose drain releases the volume. */
class MonitorNode implements RunningRole {
  readonly #context: MonitorContext;
  #servers: Server[] = [];
  #stop = new AbortController();
  #running: Promise<void> | undefined;
  #opening: Promise<unknown> | undefined;
  #monitor: Monitor | undefined;
  #problem: string | undefined;

  static async start(context: MonitorContext): Promise<MonitorNode> {
    const node = new MonitorNode(context);
    node.#servers = await Promise.all([
      listenForRequests((request) => node.#take(request)),
      listenForBalancers(
        () => node.#monitor?.status() ?? node.#inactive,
        (address) =>
          context.view()?.members.some((each) => each.address === address && isLiveBalancer(each)) ?? false,
      ),
    ]);
    if (!context.before?.isDraining) await node.undrain();
    return node;
  }

  private constructor(context: MonitorContext) {
    this.#context = context;
  }

  async drain(): Promise<void> {
    this.#stop.abort();
    this.#monitor = undefined;
    await this.#running;
    this.#running = undefined;
  }

  async undrain(): Promise<void> {
    this.#stop = new AbortController();
    const { signal } = this.#stop;
    const fail = ({ message }: Error) => void (signal.aborted || this.#setProblem(message));
    this.#setProblem(undefined);
    const config = await readConfig().catch(fail);
    if (config) this.#running = this.#run(config, signal).catch(fail);
  }

  status(): RoleStatus {
    const isDraining = this.#stop.signal.aborted;
    const readiness = this.#problem === undefined ? 'ready' : 'starting';
    return {
      service: this.#context.config.service,
      state: isDraining ? 'draining' : readiness,
      hasEnded: isDraining && !this.#running,
      monitor: this.#monitor?.status(),
    };
  }

  async close(): Promise<void> {
    for (const server of this.#servers) server.close();
    await this.drain();
  }

  async #run(config: Config, signal: AbortSignal): Promise<void> {
    const opening = FileStore.open(MONITOR_DIRECTORY, this.#context.log, signal);
    this.#opening = Promise.allSettled([opening]);
    const store = await opening;
    if (!signal.aborted) {
      this.#monitor = new Monitor(this.#context, config, store);
      this.#context.statusChanged();
      await this.#monitor.run(signal);
    }
    await store.close();
  }

  async #take(request: MonitorRequest): Promise<MonitorResponse> {
    await Promise.race([this.#opening, pause(START_TIMEOUT_MS, undefined, { ref: false })]);
    const monitor = this.#monitor;
    await monitor?.take(request);
    return monitor ? { status: monitor.status() } : this.#inactive;
  }

  get #inactive(): MonitorResponse {
    return {
      error:
        this.#problem ?? (this.#stop.signal.aborted ? 'it is drained' : 'another monitor uses its volume'),
    };
  }

  #setProblem(problem: string | undefined): void {
    this.#problem = problem;
    if (problem) this.#context.log.error(`cannot monitor the app: ${problem}`);
    this.#context.healthy(problem);
  }
}

/** Without the file, the monitor only publishes its status. */
async function readConfig(): Promise<Config> {
  return parseConfig((await readIfPresent(MONITOR_CONFIG_FILE)) ?? '{"app":""}');
}
