/** Reads the log of a container. */
import type { Readable } from 'node:stream';
import { type Container, linesOf } from '@rollcall/docker';
import type { LogOptions, StdoutLine, StdoutOptions } from './engine.ts';
import { engineError } from './engine-error.ts';
import { stdoutLines } from './stdout-lines.ts';

interface Query {
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly timestamps: boolean;
  readonly tail?: number;
  readonly since?: number;
}

export async function* logLines(
  container: Container,
  host: string,
  options: LogOptions,
): AsyncGenerator<string> {
  const { tail, timestamps = false, stream } = options;
  const query = {
    stdout: stream !== 'stderr',
    stderr: stream !== 'stdout',
    timestamps,
    ...(tail !== 'all' && { tail }),
  };
  for await (const { text } of linesOf(chunks(container, host, query, options))) yield text;
}

export function timedStdout(
  container: Container,
  host: string,
  options: StdoutOptions,
): AsyncGenerator<StdoutLine> {
  const { since } = options;
  const query = {
    stdout: true,
    stderr: false,
    timestamps: true,
    ...(since && { since: Math.floor(Date.parse(since) / 1000) }),
  };
  return stdoutLines(chunks(container, host, query, options));
}

/** An aborted signal ends the log without an error. */
async function* chunks(
  container: Container,
  host: string,
  query: Query,
  { follow, signal }: Pick<LogOptions, 'follow' | 'signal'>,
): AsyncGenerator<Buffer> {
  try {
    if (!follow) yield await container.logs({ ...query, follow: false });
    else
      yield* (await container.logs({
        ...query,
        follow: true,
        ...(signal && { abortSignal: signal }),
      })) as Readable;
  } catch (error) {
    if (!signal?.aborted) throw engineError(host, "read a container's log", error);
  }
}
