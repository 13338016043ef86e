/** Connects `rollcall` to the process's signals, streams and exit code. */
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { rollcall } from './cli.ts';
import { EXIT } from './model/errors.ts';

const interrupt = new AbortController();
let trap: ((signal: NodeJS.Signals) => void) | undefined;
process.on('SIGINT', (signal) => {
  if (trap) trap(signal);
  else if (interrupt.signal.aborted) process.exit(EXIT.interrupted);
  else interrupt.abort();
});
process.on('SIGTERM', (signal) => (trap ? trap(signal) : interrupt.abort()));
// `rollcall logs | head`: the reader has closed the pipe. Node ignores SIGPIPE, and reports an error instead.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (trap && (error.code === 'EPIPE' || process.stdout.isTTY)) trap('SIGPIPE');
  else if (error.code === 'EPIPE') process.exit(EXIT.done);
  else throw error;
});

const code = await rollcall(process.argv.slice(2), {
  stdin: process.stdin,
  stdout: process.stdout,
  stderr: process.stderr,
  signal: interrupt.signal,
  trapSignals: (handler) => {
    trap = handler;
    process.on('SIGHUP', handler);
  },
  // Only the bundled package `rollcall` contains this directory.
  imageSources: fileURLToPath(new URL('image-sources', import.meta.url)),
  // The Docker client is slow to load, so it is imported on demand.
  connect: async () => await (await import('./engine/connect.ts')).connect(),
});
// Node crashes at exit when it cannot restore a terminal that has hung up.
if (process.stdin.isTTY && !isatty(0)) process.removeAllListeners('SIGHUP').kill(process.pid, 'SIGHUP');
// Pending calls of an interrupted command would otherwise keep the process alive.
process.exit(code);
