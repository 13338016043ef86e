/**
 * Stores the state even on a full disk, where replacing a file would fail. Two files of a fixed size are overwritten in
 * turn, so a write that is cut short leaves the other one intact.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { constants, type FileHandle, open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Log, OneAtATime } from '@rollcall/membership';
import * as v from 'valibot';
import { NEW_STATE, type State, type Store, stateSchema } from './state.ts';

/** Enough for a full outbox and hundreds of services. A larger state makes the files grow. */
const RESERVED_BYTES = 256 * 1024;

const record = v.pipe(v.string(), v.parseJson(), v.object({ serial: v.number(), state: stateSchema }));
type Stored = v.InferOutput<typeof record>;

export class FileStore implements Store {
  readonly #directory: string;
  readonly #lock: FileHandle;
  readonly #log: Log;
  readonly #writes = new OneAtATime(() => this.#write());
  #state: State;
  #serial: number;
  /** The state in each file as JSON; undefined until this process has written it. */
  readonly #written: (string | undefined)[] = [undefined, undefined];
  #isFailing = false;

  /** Waits until no other monitor uses the directory. */
  static async open(directory: string, log: Log, signal: AbortSignal): Promise<FileStore> {
    const lock = await lockDirectory(directory, signal);
    const found = await Promise.all([0, 1].map((serial) => read(fileOf(directory, serial))));
    const [newest] = found.flatMap((each) => each ?? []).sort((one, other) => other.serial - one.serial);
    return new FileStore(directory, lock, log, newest ?? { serial: 0, state: NEW_STATE });
  }

  private constructor(directory: string, lock: FileHandle, log: Log, { serial, state }: Stored) {
    this.#directory = directory;
    this.#lock = lock;
    this.#log = log;
    this.#serial = serial;
    this.#state = state;
  }

  get state(): State {
    return this.#state;
  }

  update(changes: Partial<State>): Promise<void> {
    this.#state = { ...this.#state, ...changes };
    return this.#writes.run();
  }

  async close(): Promise<void> {
    await this.#writes.run();
    await this.#lock.close();
  }

  async #write(): Promise<void> {
    const state = this.#state;
    const text = JSON.stringify(state);
    try {
      // The first change goes to both files, which reserves their space.
      while (this.#written[this.#serial % 2] !== text || this.#written.includes(undefined)) {
        const serial = this.#serial + 1;
        await overwrite(fileOf(this.#directory, serial), JSON.stringify({ serial, state }));
        this.#serial = serial;
        this.#written[serial % 2] = text;
      }
      this.#isFailing = false;
    } catch (err) {
      if (!this.#isFailing) this.#log.error({ err }, 'cannot store the state; a restart may repeat messages');
      this.#isFailing = true;
    }
  }
}

/**
 * Unlike the lock of a job, this one creates no file. It belongs to the open directory, so it outlasts `flock` and ends
 * with this process.
 */
async function lockDirectory(directory: string, signal: AbortSignal): Promise<FileHandle> {
  const handle = await open(directory);
  try {
    const [code] = await once(
      spawn('/usr/bin/flock', ['0'], { stdio: [handle.fd, 'ignore', 'inherit'], signal }),
      'exit',
    );
    if (code !== 0) throw new Error(`cannot lock ${directory}`);
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}

function fileOf(directory: string, serial: number): string {
  return join(directory, `state.${serial % 2}`);
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Returns undefined if the file is missing or damaged. */
async function read(path: string): Promise<Stored | undefined> {
  const [digest, text = ''] = (await readFile(path, 'utf8').catch(() => '')).split('\n', 2);
  const parsed = v.safeParse(record, text);
  return parsed.success && digest === digestOf(text) ? parsed.output : undefined;
}

async function overwrite(path: string, text: string): Promise<void> {
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
  try {
    const content = `${digestOf(text)}\n${text}\n`;
    const { size } = await file.stat();
    await file.writeFile(size < RESERVED_BYTES ? content.padEnd(RESERVED_BYTES) : content);
    await file.datasync();
  } finally {
    await file.close();
  }
}
