/** Connects a command in a container to this process's streams, terminal and signals. */
import { spawnSync } from 'node:child_process';
import { Writable } from 'node:stream';
import { ReadStream, WriteStream } from 'node:tty';
import type { AttachedProcess, ExecOptions } from '../engine/processes.ts';
import type { Host } from '../host.ts';
import { CliError, CommandExit } from '../model/errors.ts';
import type { Output } from '../output/stream.ts';
import { containerOptions } from './options/container-options.ts';
import { flag, type Option, pairs, type ValuesOf } from './options/options.ts';

/** The third signal kills the command. The second does not, because npx repeats a Ctrl-C. */
const SIGNALS_UNTIL_KILL = 3;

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
  const starting = start({ command, env, user, hasTerminal: terminal !== false });
  const undeliverable = new Promise<never>((_, reject) => forwardSignals(starting, host, reject));
  const running = starting.then(async (process) => {
    const restoreTerminal = terminal ? shareTerminal(process, terminal) : undefined;
    await copyStreams(process, host).finally(restoreTerminal);
    return await process.exitCode();
  });
  const exitCode = await Promise.race([running, undeliverable]);
  if (exitCode !== 0) throw new CommandExit(exitCode);
}

function forwardSignals(
  starting: Promise<AttachedProcess>,
  host: Host,
  fail: (error: unknown) => void,
): void {
  let count = 0;
  const forward = async (signal: NodeJS.Signals) => {
    if (await (await starting).kill(signal)) return;
    throw new CliError(
      'INTERRUPTED',
      `${signal} could not be forwarded, so the command may still be running`,
      {
        advice: 'Forwarding a signal requires a shell and its standard tools in the container.',
      },
    );
  };
  host.trapSignals?.((signal) => {
    count += 1;
    if (count <= SIGNALS_UNTIL_KILL) forward(count < SIGNALS_UNTIL_KILL ? signal : 'SIGKILL').catch(fail);
    // A closed pipe reports every write. Further signals mean that the engine is not responding.
    else if (signal !== 'SIGPIPE') fail(new CliError('INTERRUPTED', ''));
  });
}

async function copyStreams(process: AttachedProcess, host: Host): Promise<void> {
  if (host.stdin) host.stdin.pipe(process.stdin);
  else process.stdin.end();
  try {
    for await (const { stream, bytes } of process.output) await write(host[stream], bytes);
  } finally {
    host.stdin?.unpipe(process.stdin);
  }
}

/** Waits for a slow reader, so that a large output is neither buffered nor cut off at the exit. */
async function write(output: Output, bytes: Buffer): Promise<void> {
  if (output instanceof Writable) await new Promise((resolve) => output.write(bytes, resolve));
  else output.write(bytes);
}

/** Passes keys and size changes on to the command's terminal. @returns a function that restores the local terminal */
function shareTerminal(
  process: AttachedProcess,
  { stdin, stdout }: { readonly stdin: ReadStream; readonly stdout: WriteStream },
): () => void {
  const resize = () => void process.resize({ rows: stdout.rows, columns: stdout.columns });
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
