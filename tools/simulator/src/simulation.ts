/** Runs commands on a host in memory, and injects faults into their engine calls. */
import type { Environment } from '@rollcall/deploy';
import { CliError, LOCK_LABEL, lockName } from '@rollcall/deploy';
import { type App, addImages, addOwnImages, CLUSTER, newHost } from './apps.ts';
import { runLine } from './entry.ts';
import { appContainers, startsEarly, violation } from './invariants.ts';
import { type Link, memoryEngine } from './memory-engine.ts';
import { MemoryHost } from './memory-host.ts';
import { MemoryNodes } from './memory-nodes.ts';
import { VirtualClock } from './virtual-clock.ts';

export const FAULTS = ['kill', 'reboot', 'failure', 'lost reply'] as const;

export interface Fault {
  readonly kind: (typeof FAULTS)[number];
  /** The number of engine calls that succeed first. */
  readonly after: number;
}

export interface Step {
  /** The words after `rollcall`. `deploy VERSION` checks out that version and deploys its file. */
  readonly line: string;
  readonly fault?: Fault | undefined;
  readonly delayMs?: number;
  /** Ctrl-C */
  readonly signal?: AbortSignal;
  /** Runs before each engine call. */
  readonly onCall?: (name: string, index: number) => void;
}

export interface Outcome {
  /** `done`, `killed`, or an error code. */
  code: string;
  stdout: string;
  readonly calls: string[];
  /** The number of calls that have changed a container of the app. */
  changes: number;
  /** The longest time for which it has held the lock. */
  lockedMs: number;
}

/** A complete command line, and the app file in its working directory. */
export interface Checkout {
  readonly line: string;
  readonly file: object;
}

/** A call that may have changed the host. */
export interface EngineCall {
  readonly before: MemoryHost;
  /** That of the command's step. */
  readonly line: string;
  readonly changesApp: boolean;
  /** Whether the command had the lock of a cluster. */
  readonly holds: (cluster: string) => boolean;
}

/** The invariants are checked after all other calls. */
const READS =
  /^(containers|life|health|exec|creation|networks?|exists|list|changes|stat|head|hasData|finishedImage|image\w+|read\w+)$/;
const LATENCY_MS = 50;
const PAUSE_MS = 1_000;
/** Linux gives no process an ID above 2^22. */
const NO_PROCESS = 2 ** 22 + 1;
const LOCK = lockName(CLUSTER);

export const isRead = (call: string) => READS.test(call);

export class Simulation {
  /** How many commands have run in this process. */
  static commands = 0;
  readonly app: App;
  readonly host: MemoryHost;
  /** The version that is checked out. */
  version: string;
  /** The commands, their output, and the faults. */
  transcript: string;
  /** For how long clients have received errors during the last commands. */
  failingMs = 0;

  constructor(app: App, original?: Simulation) {
    this.app = app;
    this.host = original ? new MemoryHost(original.host) : newHost();
    this.version = original?.version ?? '1';
    this.transcript = original?.transcript ?? '';
  }

  /** An app that has the releases 1 and 2. */
  static async deployed(app: App): Promise<Simulation> {
    const simulation = new Simulation(app);
    for (const line of ['deploy 1', 'deploy 2']) await simulation.succeed(line);
    simulation.transcript = '';
    return simulation;
  }

  fork(): Simulation {
    return new Simulation(this.app, this);
  }

  error(problem: string, cause?: unknown): Error {
    return new Error(`${problem}\n${this.transcript}`, { cause });
  }

  prune(): void {
    this.transcript += '$ docker image prune -af\n';
    this.host.images.prune();
    addOwnImages(this.host);
  }

  pruneContainers(): void {
    this.transcript += '$ docker container prune -f\n';
    this.host.pruneContainers();
  }

  wait(seconds: number): void {
    this.transcript += `$ sleep ${seconds}\n`;
    this.host.advanceTo(this.host.now + seconds * 1000);
  }

  /** Records a fault, and applies it if it concerns the host. */
  strike({ kind, after }: Fault, call: string): void {
    this.transcript += `* ${kind} at call ${after} (${call})\n`;
    if (kind === 'reboot') this.host.reboot();
    if (kind === 'kill') for (const { id } of this.host.all) this.host.closeStdin(id);
  }

  async succeed(line: string): Promise<Outcome> {
    const outcome = await this.run({ line });
    if (outcome.code !== 'done') throw this.error(`\`${line}\` failed with ${outcome.code}`);
    return outcome;
  }

  async run(step: Step): Promise<Outcome> {
    return (await this.together([step]))[0] as Outcome;
  }

  /** Runs commands as if on separate machines. @throws Error if an engine call violates an invariant */
  async together(steps: readonly Step[]): Promise<Outcome[]> {
    this.#endLockHolders();
    this.host.advanceTo(this.host.now + PAUSE_MS);
    const [clock, nodes] = [new VirtualClock(this.host.now), new MemoryNodes(this.host)];
    try {
      const usesDisk = steps.some(({ line }) => /^deploy.* --preview/.test(line));
      return await clock.run(Promise.all(steps.map((step) => this.#start(step, clock, nodes))), usesDisk);
    } catch (error) {
      throw this.error((error as Error).message, error);
    } finally {
      this.failingMs = nodes.failingMs;
    }
  }

  /** Earlier commands have exited, which spares the next one the wait for their heartbeat. */
  #endLockHolders(): void {
    const exited = (labels: Environment) => labels[LOCK_LABEL]?.replace(/"pid":\d+/, `"pid":${NO_PROCESS}`);
    for (const { id, labels } of this.host.all) {
      const holder = exited(labels);
      if (holder) this.host.update(id, { labels: { [LOCK_LABEL]: holder } });
    }
    for (const [name, labels] of this.host.volumeLabels) {
      const holder = exited(labels);
      if (holder) this.host.volumeLabels.set(name, { ...labels, [LOCK_LABEL]: holder });
    }
  }

  async #start(step: Step, clock: VirtualClock, nodes: MemoryNodes): Promise<Outcome> {
    await clock.sleep(step.delayMs ?? 0);
    Simulation.commands += 1;
    this.transcript += `$ ${step.line}\n`;
    const { line, file } = this.checkOut(step.line);
    const outcome: Outcome = { code: '', stdout: '', calls: [], changes: 0, lockedMs: 0 };
    const stderr = { write: (text: string) => (this.transcript += text) };
    const write = (text: string) => {
      outcome.stdout += text;
      if (!line.includes('--json')) stderr.write(text);
    };
    outcome.code = await new Promise<string>((exit, abort) => {
      const engine = memoryEngine(this.host, nodes, this.#link(step, outcome, { clock, nodes, exit, abort }));
      const { signal = new AbortController().signal } = step;
      const host = { clock, signal, stderr, stdout: { write }, connect: async () => engine };
      runLine(line, file, host).then(exit, abort);
    });
    return outcome;
  }

  /** Does what the user does before a command. */
  protected checkOut(line: string): Checkout {
    const [fromFile, checkedOut = this.version] = /^deploy(?: (\w+))?(?= -|$)/.exec(line) ?? [];
    this.version = checkedOut;
    const built = fromFile ? checkedOut : /app:(\w+)/.exec(line)?.[1];
    if (built) addImages(this.host, built);
    const words = fromFile ? line.replace(fromFile, 'deploy') : line;
    const watches = /^(deploy|rollback|restart|up|upgrade)\b/.test(line) && !line.includes('--watch');
    return {
      line: watches ? `${words} --watch 1 --ready-limit 5` : words,
      file: { name: CLUSTER, 'x-rollcall': {}, services: this.app(this.version) },
    };
  }

  /** @returns the invariant that a call has violated */
  protected judge({ before, line, changesApp, holds }: EngineCall): string | undefined {
    if (changesApp && !holds(CLUSTER)) return 'the app was changed without the lock';
    if (/^(deploy( \w+)?|rollback)$/.test(line) && startsEarly(before, this.host))
      return 'a node was started before its dependency was ready';
    return violation(before, this.host);
  }

  #link({ line, fault, onCall }: Step, outcome: Outcome, { clock, nodes, exit, abort }: Process): Link {
    const { host } = this;
    /** When the command created each of its locks and other reservations, by ID. */
    const reservedAt = new Map<unknown, number>();
    const checked = <T>(name: string, effect: () => T): T => {
      if (isRead(name)) return effect();
      const before = new MemoryHost(host);
      const result = effect();
      if (name === 'reserve' && result !== undefined) reservedAt.set(result, host.now);
      const holds = (cluster: string) => reservedAt.has(before.find(lockName(cluster))?.id);
      const lockedAt = reservedAt.get(before.find(LOCK)?.id) ?? host.now;
      outcome.lockedMs = Math.max(outcome.lockedMs, host.now - lockedAt);
      const [was, own] = [appContainers(before), appContainers(host)];
      const isChanged = was.length !== own.length || was.some((each, index) => each !== own[index]);
      outcome.changes += Number(isChanged);
      const problem = host.breach ?? this.judge({ before, line, changesApp: isChanged, holds });
      if (problem) abort(new Error(`${problem}, by ${name}`));
      return result;
    };
    const call = async <T>(name: string, effect: () => T): Promise<T> => {
      // Unequal latencies interleave concurrent calls.
      await clock.sleep(LATENCY_MS + ((outcome.calls.length * 7 + name.length) % 5));
      if (outcome.code) return await new Promise<never>(() => undefined);
      nodes.advanceTo(clock.now());
      if (host.breach) abort(new Error(host.breach));
      const index = outcome.calls.push(name) - 1;
      onCall?.(name, index);
      if (index !== fault?.after) return checked(name, effect);
      this.strike(fault, name);
      if (fault.kind === 'failure')
        throw new CliError('ENGINE_FAILED', `${name} failed`, { cause: { statusCode: 500 } });
      if (fault.kind !== 'lost reply') return await new Promise<never>(() => exit('killed'));
      checked(name, effect);
      throw new CliError('ENGINE_ABSENT', `the reply to ${name} was lost`, { cause: { code: 'ECONNRESET' } });
    };
    return { call, sleep: clock.sleep };
  }
}

interface Process {
  readonly clock: VirtualClock;
  readonly nodes: MemoryNodes;
  readonly exit: (code: string) => void;
  readonly abort: (error: Error) => void;
}
