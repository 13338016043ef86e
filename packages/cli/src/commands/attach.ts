/** Connects a command in a container to this process's streams, terminal and signals. */

import { spawnSync } from 'node:child_process';
import { Writable } from 'node:stream';
import { ReadStream, WriteStream } from 'node:tty';
import {
  type AttachedProcess,
  CliError,
  type Cluster,
  CommandExit,
  type ExecOptions,
} from '@rollcall/deploy';
import type { Host } from '../host.ts';
import { containerOptions } from '../options/container-options.ts';
import { flag, type Option, pairs, type ValuesOf } from '../options/options.ts';
import { type Output, outputError } from '../output/stream.ts';

/** The third signal kills the command. The second does not, because npx repeats a Ctrl-C. */
const SIGNALS_UNTIL_KILL = 3;

/** Ends `rollcall` without waiting for the command. */
type Fail = (error: unknown) => void;

const command: Option<readonly string[]> = {
  description: 'Command and its arguments',
  kind: 'trailing',
  parse: (given) => {
    if (given) return given;
    throw new CliError('USAGE', 'the command is missing', { advice: 'Add it after --, as in `-- sh`.' });
  },
};

export const attachOptions = {
  command,
  env: pairs({ description: 'Set an environment variable', alias: 'e' }),
  user: containerOptions.user,
  'no-tty': flag({ description: 'Do not allocate a terminal', alias: 'T' }),
};

/** Shows on a terminal that a command runs on a server, since its prompt looks the same as in development. */
export function printPlace(container: string, { name, engine }: Cluster, { stderr }: Host): void {
  if (stderr.isTTY && !engine.isLocal) stderr.write(`Running in ${container} of ${name} at ${engine.host}\n`);
}

/**
 * Runs a command until it exits. It gets a terminal if stdin and stdout are terminals.
 *
 * @throws CommandExit if its exit code is not 0
 */
export async function runAttached(
  { command, env = {}, user, 'no-tty': noTty }: ValuesOf<typeof attachOptions>,
  host: Host,
  start: (options: ExecOptions) => Promise<AttachedProcess>,
): Promise<void> {
  const { stdin, stdout } = host;
  const terminal = !noTty &&
    stdin instanceof ReadStream &&
    stdout instanceof WriteStream && { stdin, stdout };
  const cancel = new AbortController();
  const starting = start({ command, env, user, hasTerminal: terminal !== false, signal: cancel.signal });
  const exitCode = await new Promise<number>((resolve, fail) => {
    forwardSignals(starting, cancel, host, fail);
    starting
      .then(async (process) => {
        const restoreTerminal = terminal ? shareTerminal(process, terminal) : undefined;
        await copyStreams(process, host, fail).finally(restoreTerminal);
        return await process.exitCode();
      })
      .then(resolve, fail);
  });
  if (exitCode !== 0) throw new CommandExit(exitCode);
}

/** @param cancel keeps the command from starting, unless it already has */
function forwardSignals(
  starting: Promise<AttachedProcess>,
  cancel: AbortController,
  host: Host,
  fail: Fail,
): void {
  let count = 0;
  host.trapSignals?.((signal) => {
    const interruption = new CliError('INTERRUPTED', '');
    cancel.abort(interruption);
    count += 1;
    const forwarded = count < SIGNALS_UNTIL_KILL ? signal : 'SIGKILL';
    // Further signals mean that the engine is not responding.
    if (count > SIGNALS_UNTIL_KILL) fail(interruption);
    else starting.then((process) => forward(process, forwarded)).catch(fail);
  });
}

async function forward(process: AttachedProcess, signal: NodeJS.Signals): Promise<void> {
  if (await process.kill(signal)) return;
  throw new CliError('INTERRUPTED', `${signal} could not be forwarded, so the command may still be running`, {
    advice: 'Forwarding a signal requires a shell and its standard tools in the container.',
  });
}

async function copyStreams(process: AttachedProcess, host: Host, fail: Fail): Promise<void> {
  if (host.stdin) host.stdin.pipe(process.stdin);
  else process.stdin.end();
  try {
    await copyOutput(process, host, fail);
  } finally {
    host.stdin?.unpipe(process.stdin);
  }
}

/**
 * When a write fails, the command gets one SIGPIPE, and the rest of that stream is discarded. Reading goes on, because
 * the engine may not respond while a command's output is blocked.
 *
 * @throws CliError `OUTPUT_FAILED`, unless the reader has only exited, as in `| head`
 */
async function copyOutput(process: AttachedProcess, host: Host, fail: Fail): Promise<void> {
  const closed = new Set<string>();
  let failure: CliError | undefined;
  for await (const { stream, bytes } of process.output) {
    const error = closed.has(stream) ? undefined : await write(host[stream], bytes);
    if (!error) continue;
    // A terminal that has hung up reports EIO.
    if (error.code !== 'EPIPE' && !host[stream].isTTY) failure ??= outputError(stream, error);
    if (closed.size === 0) {
      forward(process, 'SIGPIPE').then(
        () => failure && fail(failure),
        (undeliverable) => fail(failure ?? undeliverable),
      );
    }
    closed.add(stream);
  }
  if (failure) throw failure;
}

/** Waits for a slow reader, so that a large output is neither buffered nor cut off at the exit. */
async function write(output: Output, bytes: Buffer): Promise<NodeJS.ErrnoException | null | undefined> {
  if (output instanceof Writable) return await new Promise((resolve) => output.write(bytes, resolve));
  output.write(bytes);
  return undefined;
}

/** Passes keys and size changes on to the command's terminal. @returns a function that restores the local terminal */
function shareTerminal(
  process: AttachedProcess,
  { stdin, stdout }: { readonly stdin: ReadStream; readonly stdout: WriteStream },
): () => void {
  // The engine handles concurrent requests in any order, which could leave the command with an earlier size.
  let resized = Promise.resolve();
  const resize = () => {
    resized = resized.then(() => process.resize({ rows: stdout.rows, columns: stdout.columns }));
  };
  // A terminal that has hung up rejects every mode.
  stdin.on('error', () => undefined).setRawMode(true);
  // Node's raw mode still turns LF into CRLF, which misplaces the cursor in full-screen programs.
  spawnSync('stty', ['-opost'], { stdio: [stdin, 'ignore', 'ignore'] });
  stdout.on('resize', resize);
  resize();
  return () => {
    stdout.off('resize', resize);
    stdin.setRawMode(false);
  };
}
