import { closeSync, constants, existsSync, openSync, readdirSync, statSync, writeSync } from 'node:fs';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { SupervisionError } from './errors.ts';
import { word } from './execline.ts';
import { run } from './program.ts';
import { ON_DEMAND, WAITS } from './service.ts';
import { parseStatus, type ServiceStatus, STATUS_FIELDS } from './status.ts';

/** The signals that s6-svc sends. */
export type ServiceSignal =
  | 'SIGTERM'
  | 'SIGINT'
  | 'SIGQUIT'
  | 'SIGHUP'
  | 'SIGUSR1'
  | 'SIGUSR2'
  | 'SIGKILL'
  | 'SIGSTOP'
  | 'SIGCONT';

export interface WaitOptions {
  readonly limitMs: number;
  readonly signal?: AbortSignal;
}

/** Polling catches missed events. */
const POLL_INTERVAL_MS = 10_000;
/** The delay before retrying after the s6 event listener fails. */
const RETRY_MS = 2_000;
/** Events arrive in bursts. This delay coalesces the rest of a burst into one callback. */
const AFTER_EVENT_MS = 50;
/** The initial delay, which skips the many events at startup, when the CPU is busy. */
const WHILE_STARTING_MS = 500;

/** This file is created in the scan directory when the container begins to stop. */
const STOPPING = '.s6-svscan/stopping';

/**
 * s6-svscan takes a few ms to start supervising a service. The timeout applies if it is not running at all.
 */
const SUPERVISED_TIMEOUT_MS = 10_000;

/**
 * Controls the services of a scan directory that s6-svscan runs. All state is s6's own, so there may be any number of these
 * objects, in any process of the same user.
 *
 * Each method throws SupervisionError: `SERVICE_UNKNOWN` for a name that is not in the scan directory, `CONTROL_FAILED` when a
 * program of s6 fails.
 */
export class Supervisor {
  readonly #scandir: string;

  /** @param scandir absolute path of the directory that s6-svscan runs on */
  constructor(scandir: string) {
    this.#scandir = scandir;
  }

  /** Starts the services that have `waits` set, except for those that are left to `runOnce`. Idempotent. */
  async begin(oneShots: readonly string[] = []): Promise<void> {
    try {
      const names = serviceNames(await readdir(this.#scandir)).filter((name) => !oneShots.includes(name));
      await Promise.all(names.map((name) => this.#beginOne(join(this.#scandir, name))));
    } catch (cause) {
      throw controlFailed(`Cannot start the waiting services in ${this.#scandir}`, cause);
    }
  }

  /** Initiates the container's shutdown with this exit code, unless one has already been recorded. */
  async fail(exitCode: number): Promise<void> {
    await this.#run(join(this.#scandir, '.s6-svscan/fail'), [String(exitCode)]);
  }

  /** Starts a service that is down or backing off, and clears its death tally. */
  async up(name: string): Promise<void> {
    const dir = this.#dir(name);
    await this.#run('s6-svdt-clear', [dir]);
    await this.#run('s6-svc', ['-U', dir]);
  }

  /** Stops a service in the same way as the container's stop. Resolves when it is down; it stays down until `up`. */
  async down(name: string): Promise<{ readonly killed: boolean }> {
    const dir = this.#dir(name);
    const overtime = join(dir, 'data/overtime');
    try {
      await run(join(dir, 'data/stop'), [], { cwd: dir });
      if (existsSync(overtime)) await run(overtime, [], { cwd: dir });
      return { killed: false };
    } catch (cause) {
      if ((cause as { code?: unknown }).code === 1) return { killed: true };
      throw controlFailed(`${name} could not be stopped`, cause);
    }
  }

  /**
   * Sends the stop signal at most once, and waits without a timeout for the service to exit. It stays down
   * until `up`.
   */
  async finish(name: string, signal: AbortSignal): Promise<void> {
    const dir = this.#dir(name);
    if (!existsSync(join(dir, 'down'))) await this.#run('s6-svc', ['-D', dir]);
    await run('s6-svwait', ['-D', dir], { signal }).catch((cause) => {
      if (!signal.aborted) throw controlFailed(`Cannot wait for ${name}`, cause);
    });
  }

  /**
   * Starts a service that `begin` has left waiting, and resolves when all its processes have exited. s6 does not
   * restart it.
   *
   * @param signal stops the service, as `down` does
   * @returns how it exited; undefined if it was stopped
   */
  async runOnce(name: string, signal: AbortSignal): Promise<ServiceStatus['ended']> {
    const dir = this.#dir(name);
    await this.#untilSupervised(dir);
    // A stop removes this mark. Without it, the next one would take the `down` file to mean that the signal was sent.
    if (!existsSync(join(dir, WAITS))) await writeFile(join(dir, WAITS), '');
    try {
      // This subscribes before the start, so it cannot miss a quick exit.
      await run('s6-ftrig-listen1', [join(dir, 'event'), 'D', 's6-svc', '-o', dir], { signal });
    } catch (cause) {
      await this.down(name);
      await this.#run('s6-svwait', ['-D', dir]);
      if (signal.aborted) return undefined;
      throw controlFailed(`Cannot run ${name}`, cause);
    }
    return (await this.status(name)).ended;
  }

  /** Restarts a service without waiting for it to come up. */
  async restart(name: string): Promise<void> {
    await this.#run('s6-svc', ['-ru', this.#dir(name)]);
  }

  /** Sends a signal to the service's process, if it is up. */
  async signal(name: string, signal: ServiceSignal): Promise<void> {
    await this.#run('s6-svc', ['-s', signal, this.#dir(name)]);
  }

  async status(name: string): Promise<ServiceStatus> {
    const dir = this.#dir(name);
    const line = await this.#run('s6-svstat', ['-o', STATUS_FIELDS, dir]);
    return parseStatus(name, line, {
      notifies: existsSync(join(dir, 'notification-fd')),
      backsOff: existsSync(join(dir, 'data/backing-off')),
    });
  }

  /** Identifies the latest exit of these services that was neither requested nor successful, since their last `up`. */
  async lastCrash(names: readonly string[]): Promise<string | undefined> {
    const hasDied = (dir: string) =>
      statSync(join(dir, 'supervise/death_tally'), { throwIfNoEntry: false })?.size &&
      !existsSync(join(dir, 'down'));
    const dirs = names.map((name) => this.#dir(name)).filter(hasDied);
    // Each line starts with a timestamp.
    const lines = (await Promise.all(dirs.map((dir) => this.#run('s6-svdt', [dir])))).join('').split('\n');
    return lines
      .filter((line) => line && !line.endsWith(' exitcode 0'))
      .sort()
      .at(-1);
  }

  /** Returns the status of every service that is in use, sorted by name. */
  async statuses(): Promise<ServiceStatus[]> {
    const isUnused = (name: string) =>
      [ON_DEMAND, 'down'].every((file) => existsSync(join(this.#scandir, name, file)));
    const names = serviceNames(await readdir(this.#scandir)).filter((name) => !isUnused(name));
    return await Promise.all(names.map((name) => this.status(name)));
  }

  /**
   * Resolves when the service is ready; at once if it is.
   *
   * @throws SupervisionError `NOT_READY` after `limitMs`, `SERVICE_HELD` when the service is or begins backing off; the signal's
   *   reason when that aborts
   */
  async waitUntilReady(name: string, { limitMs, signal }: WaitOptions): Promise<void> {
    const dir = this.#dir(name);
    const ready = existsSync(join(dir, 'notification-fd')) ? '-U' : '-u';
    const status = await this.status(name);
    if (status.held) throw new SupervisionError('SERVICE_HELD', `${name} exited too often`);
    if (status.ready) return;
    try {
      await run('s6-svwait', [ready, '-t', String(limitMs), dir], { ...(signal && { signal }) });
    } catch (cause) {
      signal?.throwIfAborted();
      const { code: exitCode, stderr = '' } = cause as { code?: unknown; stderr?: string };
      // The timeout includes the startup of s6-svwait, which reports an expiry there as a system error (111).
      if (exitCode === 99 || (exitCode === 111 && stderr.includes('timed out'))) {
        throw new SupervisionError('NOT_READY', `${name} was not ready within ${limitMs} ms`, { cause });
      }
      if (exitCode === 1) throw new SupervisionError('SERVICE_HELD', `${name} exited too often`, { cause });
      throw controlFailed(`Cannot wait for ${name}`, cause);
    }
  }

  /** Returns the service's initial backoff in seconds, or undefined if it has none configured. */
  async backoffSeconds(name: string): Promise<number | undefined> {
    const file = join(this.#dir(name), 'data/backoff-seconds');
    return existsSync(file) ? Number(await readFile(file, 'utf8')) : undefined;
  }

  /** @deprecated Use `backoffSeconds`. */
  holdSeconds(name: string): Promise<number | undefined> {
    return this.backoffSeconds(name);
  }

  /**
   * Calls `onChange` shortly after the status of a service changes.
   *
   * @returns a function that stops watching
   */
  watch(onChange: () => void): () => void {
    const dirs = serviceNames(readdirSync(this.#scandir)).map((name) => join(this.#scandir, name));
    const files = dirs.map((dir) => join(dir, 'supervise/status'));
    const ending = new AbortController();
    let before = versionsOf(files);
    const check = () => {
      const now = versionsOf(files);
      if (now === before || ending.signal.aborted) return;
      before = now;
      onChange();
    };
    const timer = setInterval(check, POLL_INTERVAL_MS);
    void followEvents(dirs, check, ending.signal);
    return () => {
      clearInterval(timer);
      ending.abort();
    };
  }

  async #beginOne(dir: string): Promise<void> {
    const waits = join(dir, WAITS);
    if (!existsSync(waits)) return;
    await this.#untilSupervised(dir);
    command(dir, 'U');
    // A concurrent container shutdown may have skipped the service because it was still down.
    if (existsSync(join(this.#scandir, STOPPING))) command(dir, 'D');
    await rm(waits, { force: true });
  }

  /** s6-svscan may have started only just now. */
  async #untilSupervised(dir: string): Promise<void> {
    const giveUpAt = performance.now() + SUPERVISED_TIMEOUT_MS;
    while (!existsSync(join(dir, 'supervise/status')) && performance.now() < giveUpAt) await pause(10);
  }

  #dir(name: string): string {
    const dir = join(this.#scandir, name);
    if (existsSync(join(dir, 'run'))) return dir;
    throw new SupervisionError('SERVICE_UNKNOWN', `There is no service ${name} in ${this.#scandir}`);
  }

  async #run(program: string, args: readonly string[]): Promise<string> {
    try {
      return (await run(program, args, { cwd: this.#scandir })).stdout;
    } catch (cause) {
      throw controlFailed(`${program} ${args.join(' ')} failed`, cause);
    }
  }
}

/**
 * Follows the s6 events of these services until the signal aborts, using a child process that waits for the
 * next event. inotify is not an option: by default, a host allows 128 instances per user
 * (`max_user_instances`), shared by all containers.
 */
async function followEvents(
  dirs: readonly string[],
  onEvent: () => void,
  signal: AbortSignal,
): Promise<void> {
  const anyEvent = dirs.map((dir) => `${word(join(dir, 'event'))} .`).join(' ');
  // `echo` runs once the listener is subscribed, which triggers a check for changes made before that.
  const listen = `s6-ftrig-listen -o { ${anyEvent} } echo`;
  let waitMs = WHILE_STARTING_MS;
  while (!signal.aborted) {
    await pause(waitMs, undefined, { signal, ref: false }).catch(() => undefined);
    if (signal.aborted) return;
    const listening = run('execlineb', ['-Pc', listen], { signal });
    listening.child.stdout?.once('data', onEvent);
    waitMs = await listening.then(
      () => {
        onEvent();
        return AFTER_EVENT_MS;
      },
      () => RETRY_MS,
    );
  }
}

/** Equivalent to `s6-svc -U` or `-D`, but avoids spawning a process, which would delay the app's start. */
function command(dir: string, letter: 'U' | 'D'): void {
  const control = openSync(join(dir, 'supervise/control'), constants.O_WRONLY | constants.O_NONBLOCK);
  writeSync(control, letter);
  closeSync(control);
}

function serviceNames(entries: readonly string[]): string[] {
  return entries.filter((entry) => !entry.startsWith('.')).sort();
}

/**
 * Returns a fingerprint that changes with the files. It is synchronous because the thread pool is many times
 * slower.
 */
function versionsOf(files: readonly string[]): string {
  return files
    .map((file) => statSync(file, { throwIfNoEntry: false }))
    .map((stats) => stats && `${stats.ino} ${stats.ctimeMs}`)
    .join();
}

function controlFailed(what: string, cause: unknown): SupervisionError {
  return new SupervisionError('CONTROL_FAILED', what, { cause });
}
