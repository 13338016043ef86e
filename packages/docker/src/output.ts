import type { Duplex, Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container } from './client.ts';

const HEADER_BYTES = 8;
const STDOUT = 1;
const STDERR = 2;
/** The polling interval for a command's exit code. Its output can close shortly before it exits. */
const EXIT_CODE_EVERY_MS = 20;

export type OutputStream = 'stdout' | 'stderr';

export interface Frame {
  readonly stream: OutputStream;
  readonly bytes: Buffer;
}

/** The raw output of a container or a command, either streamed or buffered. */
export type Chunks = AsyncIterable<Buffer> | Iterable<Buffer>;

/**
 * Separates the output streams of a container or an exec without a terminal. The engine sends frames of
 * `[stream, 0, 0, 0, length as u32 big-endian]` and the bytes (Engine API, "Attach to a container").
 *
 * docker-modem's `demuxStream` recurses and copies the rest once per frame, which a long log does not survive.
 */
export async function* framesOf(chunks: Chunks): AsyncGenerator<Frame> {
  let rest: Buffer[] = [];
  let have = 0;
  let need = HEADER_BYTES;
  for await (const chunk of chunks) {
    rest.push(chunk);
    have += chunk.length;
    if (have < need) continue;
    const bytes = Buffer.concat(rest);
    let at = 0;
    while (bytes.length - at >= HEADER_BYTES) {
      need = HEADER_BYTES + bytes.readUInt32BE(at + 4);
      if (bytes.length - at < need) break;
      yield {
        stream: bytes[at] === STDERR ? 'stderr' : 'stdout',
        bytes: bytes.subarray(at + HEADER_BYTES, at + need),
      };
      at += need;
      need = HEADER_BYTES;
    }
    rest = [bytes.subarray(at)];
    have = bytes.length - at;
  }
}

/** The inverse of `framesOf`, for one frame. */
export function frameOf(stream: OutputStream, bytes: Buffer): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header[0] = stream === 'stderr' ? STDERR : STDOUT;
  header.writeUInt32BE(bytes.length, 4);
  return Buffer.concat([header, bytes]);
}

export interface OutputLine {
  readonly stream: OutputStream;
  readonly text: string;
}

/** Yields the lines of both streams as they complete, including a final line without a newline. */
export async function* linesOf(chunks: Chunks): AsyncGenerator<OutputLine> {
  const begun: Record<OutputStream, Buffer[]> = { stdout: [], stderr: [] };
  for await (const { stream, bytes } of framesOf(chunks)) {
    let at = 0;
    for (let end = bytes.indexOf('\n'); end >= 0; end = bytes.indexOf('\n', at)) {
      const line = Buffer.concat([...begun[stream], bytes.subarray(at, end)]);
      begun[stream] = [];
      at = end + 1;
      yield { stream, text: line.toString('utf8').replace(/\r$/, '') };
    }
    if (at < bytes.length) begun[stream].push(bytes.subarray(at));
  }
  for (const stream of ['stdout', 'stderr'] as const) {
    if (begun[stream].length > 0) yield { stream, text: Buffer.concat(begun[stream]).toString('utf8') };
  }
}

export interface Output {
  readonly stdout: string;
  readonly stderr: string;
  /** Both streams, interleaved in the order in which the engine received them. */
  readonly both: string;
}

/** Reads the output until it closes. */
export async function outputOf(chunks: Chunks): Promise<Output> {
  const frames: Frame[] = [];
  for await (const frame of framesOf(chunks)) frames.push(frame);
  const textOf = (some: readonly Frame[]) => Buffer.concat(some.map(({ bytes }) => bytes)).toString('utf8');
  const only = (wanted: OutputStream) => textOf(frames.filter(({ stream }) => stream === wanted));
  return { stdout: only('stdout'), stderr: only('stderr'), both: textOf(frames) };
}

export interface ExecResult extends Output {
  readonly exitCode: number;
}

interface ExecSettings {
  readonly user?: string;
  /** `NAME=VALUE` */
  readonly env?: string[];
  readonly workingDirectory?: string;
  readonly privileged?: boolean;
}

/** Runs a command in a container, without a shell, and waits for it to exit. */
export async function execIn(
  container: Container,
  command: readonly string[],
  { user, env, workingDirectory, privileged }: ExecSettings = {},
): Promise<ExecResult> {
  const exec = await container.exec({
    Cmd: [...command],
    AttachStdout: true,
    AttachStderr: true,
    ...(user !== undefined && { User: user }),
    Env: env,
    WorkingDir: workingDirectory,
    Privileged: privileged,
  });
  const output = await outputOf((await exec.start({})) as Readable);
  return { ...output, exitCode: await exitCodeOf(exec) };
}

/** Waits for a command to exit after its output has closed. */
export async function exitCodeOf(exec: Awaited<ReturnType<Container['exec']>>): Promise<number> {
  for (;;) {
    const { Running, ExitCode } = await exec.inspect();
    if (!Running) return ExitCode ?? 0;
    await sleep(EXIT_CODE_EVERY_MS);
  }
}

/** The stdin of a running command, and its output in frames. */
export type ExecConnection = Duplex & { unref(): void };

/** Starts a command in a container, without a shell. Its stdin closes with the connection. */
export async function openExec(container: Container, command: readonly string[]): Promise<ExecConnection> {
  const exec = await container.exec({
    Cmd: [...command],
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
  });
  return (await exec.start({ hijack: true, stdin: true })) as ExecConnection;
}
