/** Reads the log of a container. */

import type { Readable } from 'node:stream';
import type { LogOptions, StdoutLine, StdoutOptions } from '@rollcall/deploy';
import { type Chunks, type Container, linesOf, statusOf } from '@rollcall/docker';
import { engineError } from './engine-error.ts';
import { stdoutLines } from './stdout-lines.ts';
import { framed } from './terminal-log.ts';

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
    if (!follow) yield asBytes(await container.logs({ ...query, follow }));
    else
      yield* (await container.logs({ ...query, follow, ...(signal && { abortSignal: signal }) })) as Readable;
  };
}

/** docker-modem parses a response that happens to be JSON, which the log of a terminal can be. */
function asBytes(body: unknown): Buffer {
  return Buffer.isBuffer(body) ? body : Buffer.from(`${JSON.stringify(body)}\n`);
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
    yield* framed(source(query, follow, signal));
  } catch (error) {
    // 501: the log driver keeps nothing, as with `none`.
    if (!signal?.aborted && statusOf(error) !== 501) throw engineError(host, "read a container's log", error);
  }
}
