import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { BackupError, type BackupErrorCode, hasCode } from '../errors.ts';
import { type Chunks, CONFINE, stream } from '../program.ts';
import { LOCK_NOTICE } from '../results.ts';
import type { Access } from './access.ts';
import { diagnose, readLine } from './diagnosis.ts';

/** The time for restic to remove its lock. */
const STOP_MS = 10_000;
const KEPT_LINES = 8;
const PERMANENT: readonly BackupErrorCode[] = ['NO_SPACE', 'NO_REPOSITORY', 'UNTRUSTED', 'ACCESS_DENIED'];

export interface ResticOptions {
  readonly cwd?: string;
  readonly discardsOutput?: boolean;
  /** How often one request may fail. The delays double from 1 s, so the default takes about a minute. */
  readonly attempts?: number;
  readonly timeoutMs?: number;
  /** Called at the start. File descriptors 3 and 4 are sockets, which restic's own children inherit. */
  readonly attach?: (child: ChildProcess, stop: (reason: Error) => void) => void;
}

export class ResticError extends BackupError {
  readonly stdout: string;

  constructor(code: BackupErrorCode, detail: string, stdout: string) {
    super(code, detail);
    this.stdout = stdout;
  }
}

export class NoResponse extends BackupError {
  constructor() {
    super('UNREACHABLE', 'it does not respond');
  }
}

/** Runs restic's commands. restic retries a request for 15 minutes and has no option for that, so this stops it sooner. */
export class Restic {
  /** At most this time was lost to other clients' locks. */
  lockedMs = 0;
  readonly #access: Access;
  readonly #signal: AbortSignal;

  readonly #givesUp: () => boolean;

  /** @param givesUp cuts the wait for another client's lock short */
  constructor(access: Access, signal: AbortSignal, givesUp = () => false) {
    this.#givesUp = givesUp;
    this.#access = access;
    this.#signal = signal;
  }

  with(signal: AbortSignal, givesUp?: () => boolean): Restic {
    return new Restic(this.#access, signal, givesUp);
  }

  /** Runs a command for the user, with restic's own output. @returns its exit code */
  async runAttached(args: readonly string[]): Promise<number> {
    const child = spawn(...this.#commandLine(args), { env: this.#access.env, stdio: 'inherit' });
    this.#signal.addEventListener('abort', () => child.kill('SIGINT'));
    return (await once(child, 'close'))[0] ?? 1;
  }

  stream(args: readonly string[]): Chunks {
    return stream(this.#commandLine(args).flat(), {
      env: this.#access.env,
      signal: this.#signal,
      failure: 'LOAD_FAILED',
    });
  }

  /** A real restore needs chmod for its files, and writes nothing to the repository. */
  #commandLine(args: readonly string[]): [program: string, args: string[]] {
    const all = [...this.#access.args, ...args];
    return this.#access.lacksChmod && !(args.includes('restore') && args.includes('--no-lock'))
      ? [CONFINE, ['no-chmod', 'restic', ...all]]
      : ['restic', all];
  }

  async run(
    args: readonly string[],
    options: ResticOptions = {},
  ): Promise<{ stdout: string; stderr: string }> {
    const { cwd, attempts = 7, timeoutMs, attach } = options;
    this.#signal.throwIfAborted();
    const extra = attach ? 'pipe' : 'ignore';
    const child = spawn(...this.#commandLine(['--json', '--quiet', ...args]), {
      cwd,
      env: this.#access.env,
      stdio: ['ignore', options.discardsOutput ? 'ignore' : 'pipe', 'pipe', extra, extra],
    });
    await once(child, 'spawn');
    let stoppedFor: unknown;
    const stop = (reason: unknown) => {
      if (stoppedFor) return;
      stoppedFor = reason;
      child.kill('SIGINT');
      setTimeout(() => child.kill('SIGKILL'), STOP_MS).unref();
    };
    const interrupt = () => stop(this.#signal.reason);
    this.#signal.addEventListener('abort', interrupt);
    const timer = timeoutMs && setTimeout(() => stop(new NoResponse()), timeoutMs);

    let messages: string[] = [];
    const failures = new Map<string, number>();
    createInterface(child.stderr as Readable).on('line', (line) => {
      const { text, retried } = readLine(line);
      // After a failed upload, restic 0.18.0 waits forever for the command whose output it no longer reads.
      if (attach && /^Save\(<(data|index)\S+ failed: /.test(text))
        stop(new BackupError(diagnose(text), text));
      if (!retried) {
        if (text) messages = [...new Set([...messages, text])].slice(-KEPT_LINES);
        return;
      }
      const count = (failures.get(retried) ?? 0) + 1;
      failures.set(retried, count);
      const code = diagnose(text);
      if (count >= attempts || PERMANENT.includes(code))
        stop(new BackupError(code === 'FAILED' ? 'UNREACHABLE' : code, text));
    });
    attach?.(child, stop);

    const [stdout, [exitCode, killedBy]] = await Promise.all([
      child.stdout ? text(child.stdout) : '',
      once(child, 'close'),
    ]);
    clearTimeout(timer);
    this.#signal.removeEventListener('abort', interrupt);
    if (stoppedFor) throw stoppedFor;
    const stderr = killedBy ? `restic was killed by ${killedBy}` : messages.join('\n');
    if (exitCode !== 0) throw new ResticError(diagnose(stderr, exitCode), stderr, stdout);
    return { stdout, stderr };
  }

  /**
   * Runs a command that needs a lock, and waits for other clients. restic also waits for a lock whose process has died,
   * so those are removed between the attempts. Call it under the lock of the service's state.
   */
  async runLocked(
    args: readonly string[],
    waitMs: number,
    options?: ResticOptions,
  ): ReturnType<Restic['run']> {
    const deadline = performance.now() + waitMs;
    for (let retryMs = 0; ; retryMs = Math.min(Math.max(deadline - performance.now(), 1), 20_000)) {
      this.lockedMs += retryMs;
      try {
        return await this.run([`--retry-lock=${Math.ceil(retryMs)}ms`, ...args], options);
      } catch (error) {
        const isOver = retryMs > 0 && (performance.now() >= deadline || this.#givesUp());
        if (!hasCode(error, 'LOCKED') || isOver) throw error;
        await this.#removeStaleLocks((error as Error).message);
      }
    }
  }

  /**
   * restic takes a lock with this host name for live if any thread has its PID, which is likely in a container. It
   * cannot remove a single lock, but no other exists alongside an exclusive one, until others remove that for its age.
   */
  async #removeStaleLocks(conflict: string): Promise<void> {
    const [, isExclusive, pid, host = 'another client'] =
      /locked (exclusively )?by PID (\d+) on ([\w.-]+)/.exec(conflict) ?? [];
    const isRecent = /\((1?\dm|2[0-8]m)?[\d.]+m?s ago\)/.test(conflict);
    const isOwn = host === hostname();
    const isDead = isOwn && (await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')) !== 'restic\n';
    if (!isOwn) console.error(`${LOCK_NOTICE}${host}`);
    await this.run(isExclusive && isDead && isRecent ? ['unlock', '--remove-all'] : ['unlock']);
  }

  /** Returns once no other client has the repository to itself. */
  async untilShared(waitMs: number): Promise<void> {
    await this.runLocked(['cat', 'config'], waitMs);
  }
}
