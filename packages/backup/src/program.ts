/** Runs other programs. Each inherits only what it is given, and stops when the signal aborts. */

import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { BackupError, type BackupErrorCode } from './errors.ts';

/** A database's image may lack a suitable shell, and any other utility. */
export const BUSYBOX = '/opt/rollcall/bin/busybox';
/** See images/runtime/build/confine.c. */
export const CONFINE = '/opt/rollcall/bin/confine';
const STOP_MS = 7_000;
const KEPT_STDERR = 2_000;

export type Chunks = AsyncIterable<Buffer | string>;

export interface ProgramOptions {
  readonly signal: AbortSignal;
  /** The code of the error if the program fails. */
  readonly failure: BackupErrorCode;
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: Chunks | string;
  readonly uid?: number;
  readonly gid?: number;
  /** The program and its children have no network, and a low priority. */
  readonly isOffline?: boolean;
  /** Default: SIGKILL, which in any case follows after a few seconds. */
  readonly stopSignal?: NodeJS.Signals;
  readonly onStderr?: (line: string) => void;
}

/** Yields a program's stdout at the pace of the reader, and throws afterwards unless it exited with 0. */
export async function* stream(
  [program = '', ...args]: readonly string[],
  { signal, failure, input = '', isOffline, onStderr, stopSignal, ...options }: ProgramOptions,
): AsyncGenerator<Buffer> {
  signal.throwIfAborted();
  // It gets a process group, because pg_dumpall and shells have children that would keep a transaction open.
  const child = spawn(isOffline ? CONFINE : program, isOffline ? ['offline', program, ...args] : args, {
    ...options,
    detached: true,
  });
  if (onStderr) createInterface(child.stderr).on('line', onStderr);
  let isClosed = false;
  const kill = (name: NodeJS.Signals) => {
    try {
      if (child.pid && !isClosed) process.kill(-child.pid, name);
    } catch {
      // It has just exited.
    }
  };
  const stop = () => {
    kill(stopSignal ?? 'SIGKILL');
    if (stopSignal) setTimeout(() => kill('SIGKILL'), STOP_MS).unref();
  };
  let problem: string | undefined;
  let cause: BackupError | undefined;
  let stderr = '';
  child.on('error', (error) => (problem = `could not start (${error.message})`));
  child.stderr.setEncoding('utf8').on('data', (more) => (stderr = (stderr + more).slice(-KEPT_STDERR)));
  const closed = new Promise<void>((resolve) =>
    child.on('close', (code, killedBy) => {
      isClosed = true;
      if (code !== 0) problem ??= killedBy ? `was killed by ${killedBy}` : `exited with code ${code}`;
      resolve();
    }),
  );
  // A failed write is left to the exit code, but a failed read must not look like the end of the input.
  pipeline(typeof input === 'string' ? [input] : input, child.stdin).catch((error) => {
    if (error instanceof BackupError) cause = error;
    if (!/^(EPIPE|ECONNRESET|ENOTCONN|ERR_STREAM_)/.test(error.code))
      problem ??= `lost its input (${error.message})`;
  });
  signal.addEventListener('abort', stop);
  try {
    yield* child.stdout;
    await closed;
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
  signal.throwIfAborted();
  if (problem) throw cause ?? new BackupError(failure, `${basename(program)} ${problem}\n${stderr}`.trim());
}

/** Returns the lines that a program prints, apart from empty ones. */
export async function lines(command: readonly string[], options: ProgramOptions): Promise<string[]> {
  return (await text(stream(command, options))).split('\n').filter(Boolean);
}

/** Runs a program, and discards its stdout. */
export async function run(command: readonly string[], options: ProgramOptions): Promise<void> {
  for await (const _chunk of stream(command, options));
}

export function isInstalled(program: string): boolean {
  return (process.env.PATH ?? '').split(':').some((directory) => existsSync(join(directory, program)));
}

export async function* prefixed<T>(first: T, rest: AsyncIterable<T>): AsyncGenerator<T> {
  yield first;
  yield* rest;
}
