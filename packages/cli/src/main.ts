/** Connects `rollcall` to the process's signals, streams and exit code. */
import { setImmediate } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { EXIT } from '@rollcall/deploy';
import { connect } from '@rollcall/drivers';
import { report, rollcall } from './cli.ts';
import { outputError } from './output/stream.ts';

const interrupt = new AbortController();
let trap: ((signal: NodeJS.Signals) => void) | undefined;
process.on('SIGINT', (signal) => {
  if (trap) trap(signal);
  else if (interrupt.signal.aborted) process.exit(EXIT.interrupted);
  else interrupt.abort();
});
process.on('SIGTERM', (signal) => (trap ? trap(signal) : interrupt.abort()));
const words = process.argv.slice(2);
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (trap) return;
  // `rollcall logs | head`: the reader has closed the pipe. Node ignores SIGPIPE, and reports an error instead.
  process.exit(error.code === 'EPIPE' ? EXIT.done : report(outputError('stdout', error), words, process));
});
// A deploy finishes without its progress lines, and only the exit code can report their loss.
let hasLostStderr = false;
process.stderr.on('error', () => {
  hasLostStderr ||= !trap;
});

const code = await rollcall(words, {
  stdin: process.stdin,
  stdout: process.stdout,
  stderr: process.stderr,
  signal: interrupt.signal,
  trapSignals: (handler) => {
    trap = handler;
    process.on('SIGHUP', handler);
  },
  // Every bundle has the images' labels here. Only the package `rollcall` also has their sources.
  imageSources: fileURLToPath(new URL('image-sources', import.meta.url)),
  connect,
});
// The error of a last write is emitted after the command has returned.
await setImmediate();
// Node crashes at exit when it cannot restore a terminal that has hung up.
if (process.stdin.isTTY && !isatty(0)) process.removeAllListeners('SIGHUP').kill(process.pid, 'SIGHUP');
// Pending calls of an interrupted command would otherwise keep the process alive.
process.exit(code === EXIT.done && hasLostStderr ? EXIT.failed : code);
