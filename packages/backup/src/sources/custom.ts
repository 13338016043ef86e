/** A service with the user's commands: one writes a dump to stdout, and the other reads it from stdin. */

import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type { Source } from '../config.ts';
import { BUSYBOX, type Chunks, isInstalled, type ProgramOptions, stream } from '../program.ts';
import { measureCustom } from './custom-measure.ts';
import type { Dump, Loaded, Measure } from './database.ts';
import { type Database, type Survey, waitUntil } from './database.ts';

/** The service may have no port at all. */
const LISTEN_WAIT_MS = 30_000;
const KEPT_OUTPUT = 500;

type Commands = Extract<Source, { kind: 'custom' }>;

export class Custom implements Database {
  readonly #commands: Commands;
  readonly #options: ProgramOptions;

  constructor(commands: Commands, options: ProgramOptions) {
    this.#commands = commands;
    this.#options = options;
  }

  /** Only the commands know where the server is. */
  async connect(): Promise<void> {}

  async survey(): Promise<Survey> {
    return { content: 'data', warnings: [] };
  }

  dump(): Chunks {
    return stream(argumentsOf(this.#commands.dump), this.#options);
  }

  measure(dump: Chunks, directory: string): Promise<Measure> {
    return measureCustom(Readable.from(dump, { objectMode: false }), directory, this.#options);
  }

  /** Clients such as redis-cli print an error, and exit with 0. */
  async load(dump: Dump): Promise<Loaded> {
    let output = '';
    const keep = (text: string) => {
      output = (output + text).slice(-KEPT_OUTPUT);
    };
    const options = { ...this.#options, input: dump(), onStderr: (line: string) => keep(`${line}\n`) };
    for await (const chunk of stream(argumentsOf(this.#commands.restore), options)) keep(String(chunk));
    return { summary: 'the restore command succeeded', omitted: [], output: output.trim() };
  }
}

/** Waits for a scratch server, whose network this container shares. */
export async function untilListening(signal: AbortSignal): Promise<void> {
  await waitUntil(isListening, LISTEN_WAIT_MS, signal);
}

/** Without these options, `dump | gzip` and `dump; cleanup` would hide a failure. Older versions of dash lack one. */
function argumentsOf(command: string | readonly string[]): readonly string[] {
  if (typeof command !== 'string') return command;
  return [...(isInstalled('bash') ? ['bash'] : [BUSYBOX, 'sh']), '-e', '-o', 'pipefail', '-c', command];
}

/** While images such as mongo initialize, they listen only on loopback. */
async function isListening(): Promise<boolean> {
  const tables = ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => ''));
  return /: 0+:\w{4} 0+:0000 0A /.test((await Promise.all(tables)).join());
}
