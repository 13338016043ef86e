/** The raw connection that the Engine API provides for a command's streams ("Attach to a container", Hijacking). */
import { type Duplex, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AttachedProcess } from '@rollcall/deploy';
import { type Docker, type Frame, framesOf, SshError } from '@rollcall/docker';
import { callApi } from './call-api.ts';

export type Streams = Pick<AttachedProcess, 'stdin' | 'output'>;

const FRAME_HEADER_BYTES = 8;
/** The connection may close a moment before the engine records the exit. */
const EXIT_CHECKS = 20;
const EXIT_CHECK_INTERVAL_MS = 100;
/** How `docker system dial-stdio` reports that the engine closed its socket. ssh's own errors name no socket. */
const DIAL_STDIO_RESET = /\bunix\b.*(broken pipe|connection reset by peer)/;

/** dockerode's `attach` also sends its options as a body, which the engine passes on to the container's stdin. */
export async function attachTo(docker: Docker, id: string): Promise<Duplex> {
  const query = { stream: true, stdin: true, stdout: true, stderr: true };
  const settings = { isStream: true, hijack: true, file: Buffer.alloc(0) };
  return await callApi(docker, 'POST', `/containers/${id}/attach`, query, settings);
}

/**
 * The engine closes the connection when the command exits. If the command leaves input unread, the kernel
 * reports a reset instead of EOF. Any other reset is a lost connection, and makes the output throw.
 * @param isRunning queries the engine for the command's state
 */
export function streamsOf(socket: Duplex, hasTerminal: boolean, isRunning: () => Promise<boolean>): Streams {
  let hasInput = false;
  // A write that is pending when the socket closes is reported here too.
  socket.on('error', () => undefined);
  // A failed `write` would destroy the socket together with the unread output, so this bypasses it.
  const stdin = new Writable({
    write: (chunk, encoding, done) => {
      hasInput = true;
      if (socket.writable) socket._write(chunk, encoding, () => done());
      else done();
    },
    final: (done) => (socket.writable ? socket._final(() => done()) : done()),
  });
  async function* chunks(): AsyncGenerator<Buffer> {
    try {
      yield* socket;
    } catch (error) {
      for (let buffered = socket.read(); buffered; buffered = socket.read()) yield buffered;
      if (!(hasInput && isReset(error) && (await hasExited(isRunning)))) throw error;
    }
  }
  return { stdin, output: hasTerminal ? terminalFrames(chunks()) : completeFrames(chunks()) };
}

function isReset(error: unknown): boolean {
  // `advice` contains the remaining lines of stderr, whose order varies.
  if (error instanceof SshError) return DIAL_STDIO_RESET.test([error.message, ...error.advice].join('\n'));
  return (error as NodeJS.ErrnoException).code === 'ECONNRESET';
}

async function hasExited(isRunning: () => Promise<boolean>): Promise<boolean> {
  for (let check = 0; check < EXIT_CHECKS; check += 1) {
    if (!(await isRunning())) return true;
    await sleep(EXIT_CHECK_INTERVAL_MS);
  }
  return false;
}

async function* terminalFrames(chunks: AsyncIterable<Buffer>): AsyncGenerator<Frame> {
  for await (const bytes of chunks) yield { stream: 'stdout', bytes };
}

/** @throws Error if the output ends within a frame */
async function* completeFrames(chunks: AsyncIterable<Buffer>): AsyncGenerator<Frame> {
  let pendingBytes = 0;
  async function* counted(): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      pendingBytes += chunk.length;
      yield chunk;
    }
  }
  for await (const frame of framesOf(counted())) {
    pendingBytes -= FRAME_HEADER_BYTES + frame.bytes.length;
    yield frame;
  }
  if (pendingBytes > 0) throw new Error('the connection closed before the output was complete');
}
