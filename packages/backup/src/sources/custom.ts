/** A service with the user's commands: one writes a dump to stdout, and the other reads it from stdin. */

import { readFile } from 'node:fs/promises';
import type { Source } from '../config.ts';
import { BUSYBOX, type Chunks, isInstalled, type ProgramOptions, run, stream } from '../program.ts';
import type { Dump, Loaded } from './database.ts';
import { type Database, type Survey, waitUntil } from './database.ts';

/** The service may have no port at all. */
const LISTEN_WAIT_MS = 30_000;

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

  async load(dump: Dump): Promise<Loaded> {
    await waitUntil(isListening, LISTEN_WAIT_MS, this.#options.signal);
    await run(argumentsOf(this.#commands.restore), { ...this.#options, input: dump() });
    return { summary: 'the restore command succeeded', omitted: [] };
  }
}

/** Without these options, `dump | gzip` and `dump; cleanup` would hide a failure. Older versions of dash lack one. */
function argumentsOf(command: string | readonly string[]): readonly string[] {
  if (typeof command !== 'string') return command;
  return [...(isInstalled('bash') ? ['bash'] : [BUSYBOX, 'sh']), '-e', '-o', 'pipefail', '-c', command];
}

/** A load shares the server's network. While images such as mongo initialize, they listen only on loopback. */
async function isListening(): Promise<boolean> {
  const tables = ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => ''));
  return /: 0+:\w{4} 0+:0000 0A /.test((await Promise.all(tables)).join());
}
