/** The raw connection that the Engine API provides for a command's streams ("Attach to a container", Hijacking). */
import { type Duplex, Writable } from 'node:stream';
import { type Docker, type Frame, framesOf } from '@rollcall/docker';
import { callApi } from './call-api.ts';

/** dockerode's `attach` also sends its options as a body, which the engine passes on to the container's stdin. */
export async function attachTo(docker: Docker, id: string): Promise<Duplex> {
  const query = { stream: true, stdin: true, stdout: true, stderr: true };
  const settings = { isStream: true, hijack: true, file: Buffer.alloc(0) };
  return await callApi(docker, 'POST', `/containers/${id}/attach`, query, settings);
}

/**
 * The engine closes the connection when the command exits, even if it has not read all input. A failed `write` would
 * then destroy the socket together with the unread output, so this bypasses it.
 */
export function inputOf(socket: Duplex): Writable {
  // A write that is pending when the socket closes is reported here too.
  socket.on('error', () => undefined);
  return new Writable({
    write: (chunk, encoding, done) =>
      socket.writable ? socket._write(chunk, encoding, () => done()) : done(),
    final: (done) => (socket.writable ? socket._final(() => done()) : done()),
  });
}

export async function* outputFrames(socket: Duplex, hasTerminal: boolean): AsyncGenerator<Frame> {
  if (!hasTerminal) return yield* framesOf(chunksOf(socket));
  for await (const bytes of chunksOf(socket)) yield { stream: 'stdout', bytes };
}

async function* chunksOf(socket: Duplex): AsyncGenerator<Buffer> {
  try {
    yield* socket;
  } catch (error) {
    // The kernel reports a reset instead of the end if the engine left input unread.
    if ((error as NodeJS.ErrnoException).code !== 'ECONNRESET') throw error;
    const buffered: Buffer | null = socket.read();
    if (buffered) yield buffered;
  }
}
