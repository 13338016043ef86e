import { closeSync, constants, openSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { NEWLINE, recordsOf } from './lines.ts';
import { SHIPPER, type ShippingSettings, WRITER } from './settings.ts';
import { type Problem, Spool } from './spool.ts';

const STDOUT = 1;
const STDERR = 2;
const FULL_PIPE_RETRY_MS = 5;

/** Writes the lines of all services to the container's output, and keeps them for the shipper. */
export class Writer {
  readonly #settings: ShippingSettings;
  readonly #spool: Spool;
  /** The services whose loggers may still write. */
  readonly #open: Set<string>;
  #stopping = false;
  #spoolEnded = false;

  constructor(settings: ShippingSettings) {
    this.#settings = settings;
    this.#open = new Set(Object.keys(settings.pipes));
    this.#spool = new Spool(settings.folder, settings.limitBytes, (problem) => this.#log(problem));
  }

  run(): void {
    for (const [service, pipe] of Object.entries(this.#settings.pipes)) this.#listen(service, pipe);
  }

  /** Makes the process exit once every logger has exited. */
  stop(): void {
    this.#stopping = true;
    // Opening and closing a pipe triggers another EOF if its logger has already exited.
    for (const service of this.#open) {
      const pipe = this.#settings.pipes[service];
      if (pipe) closeSync(openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK));
    }
  }

  #listen(service: string, pipe: string): void {
    const fd = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
    const socket = new Socket({ fd, readable: true, writable: false });
    let rest: Buffer = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      const end = bytes.lastIndexOf(NEWLINE) + 1;
      if (end > 0) this.#take(service, bytes.subarray(0, end));
      rest = bytes.subarray(end);
    });
    socket.on('end', () => {
      if (rest.length > 0) this.#take(service, Buffer.concat([rest, Buffer.of(NEWLINE)]));
      // s6 restarts a logger that has crashed, unless the container stops.
      if (this.#stopping) this.#ended(service);
      else this.#listen(service, pipe);
    });
  }

  #take(service: string, lines: Buffer): void {
    this.#spool.append(recordsOf(Date.now(), service, lines));
    writeAll(this.#streamOf(service), lines);
  }

  #streamOf(service: string): number {
    const { apps = [] } = this.#settings;
    return apps.length === 0 || apps.includes(service) ? STDOUT : STDERR;
  }

  #ended(service: string): void {
    this.#open.delete(service);
    // The shipper waits for the lines of all others, then writes its own.
    const others = [...this.#open].filter((name) => name !== SHIPPER);
    if (others.length === 0 && !this.#spoolEnded) {
      this.#spoolEnded = true;
      this.#spool.end();
    }
    if (this.#open.size === 0) process.exit(0);
  }

  #log(problem: Problem): void {
    const text =
      problem.kind === 'full'
        ? `the log buffer is full (${this.#settings.limitBytes / 1e6} MB): dropping the oldest lines`
        : `the log buffer cannot be written (${problem.error.message}): new lines are not shipped until it is writable again`;
    writeAll(this.#streamOf(WRITER), Buffer.from(`${WRITER}: ${text}\n`));
  }
}

/** Blocks while the stream is full, like an ordinary blocking write. */
function writeAll(fd: number, bytes: Buffer): void {
  for (let written = 0; written < bytes.length; ) {
    try {
      written += writeSync(fd, bytes, written);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, FULL_PIPE_RETRY_MS);
    }
  }
}
