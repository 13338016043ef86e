/** Reads the log of a container. */
import type { Readable } from 'node:stream';
import type { LogOptions, StdoutLine, StdoutOptions } from '@rollcall/deploy';
import { type Chunks, type Container, linesOf } from '@rollcall/docker';
import { engineError } from './engine-error.ts';
import { stdoutLines } from './stdout-lines.ts';

export interface LogQuery {
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly timestamps: boolean;
  readonly tail?: number;
  readonly since?: number;
}

/** Requests the frames of a log. */
export type LogSource = (query: LogQuery, follow: boolean, signal: AbortSignal | undefined) => Chunks;

export function containerLog(container: Container): LogSource {
  return async function* (query, follow, signal) {
    if (!follow) yield await container.logs({ ...query, follow });
    else
      yield* (await container.logs({ ...query, follow, ...(signal && { abortSignal: signal }) })) as Readable;
  };
}

export async function* logLines(
  source: LogSource,
  host: string,
  options: LogOptions,
): AsyncGenerator<string> {
  const { timestamps = false, stream } = options;
  const query = {
    stdout: stream !== 'stderr',
    stderr: stream !== 'stdout',
    timestamps,
    ...range(options),
  };
  for await (const { text } of linesOf(chunks(source, host, query, options))) yield text;
}

export function timedStdout(
  source: LogSource,
  host: string,
  options: StdoutOptions,
): AsyncGenerator<StdoutLine> {
  const query = {
    stdout: true,
    stderr: false,
    timestamps: true,
    ...range(options),
  };
  return stdoutLines(chunks(source, host, query, options));
}

function range({ tail = 'all', since }: Partial<LogOptions>): Pick<LogQuery, 'tail' | 'since'> {
  return { ...(tail !== 'all' && { tail }), ...(since && { since: Math.floor(Date.parse(since) / 1000) }) };
}

/** An aborted signal ends the log without an error. */
async function* chunks(
  source: LogSource,
  host: string,
  query: LogQuery,
  { follow, signal }: Pick<LogOptions, 'follow' | 'signal'>,
): AsyncGenerator<Buffer> {
  try {
    yield* source(query, follow, signal);
  } catch (error) {
    if (!signal?.aborted) throw engineError(host, "read a container's log", error);
  }
}
