import { accessSync, appendFileSync, constants, lstatSync, renameSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Change } from '@rollcall/membership';
import { EVENT_LOG, RUN } from './paths.ts';

/** The log is rotated above this size. One rotated file is kept. */
const MAX_BYTES = 1024 * 1024;

/** Writes one line per membership event: `TIME KIND NODE ADDRESS ROLE`. An unknown role is written as `-`. */
export class EventLog {
  readonly #path: string;
  readonly #onError: (error: Error) => void;
  #failing = false;

  /** `onError` is called when a write fails, and not again until a write has succeeded. */
  constructor(path: string, onError: (error: Error) => void) {
    this.#path = path;
    this.#onError = onError;
  }

  write(changes: readonly Change[], at: Date): void {
    if (changes.length === 0) return;
    try {
      this.#rotate();
      appendFileSync(this.#path, changes.map((change) => eventLine(change, at)).join(''));
      this.#failing = false;
    } catch (error) {
      if (!this.#failing) this.#onError(error as Error);
      this.#failing = true;
    }
  }

  #rotate(): void {
    const size = statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
    if (size > MAX_BYTES) renameSync(this.#path, `${this.#path}.1`);
  }
}

function eventLine({ kind, member }: Change, at: Date): string {
  const role = 'tags' in member ? member.tags.role : '-';
  return `${at.toISOString()} ${kind} ${member.name} ${member.address} ${role}\n`;
}

/** The usual path is a link into `RUN`. A read-only container lacks it if the runtime is mounted. */
export function eventLogPath(): string {
  try {
    if (!lstatSync(EVENT_LOG, { throwIfNoEntry: false })?.isFile())
      accessSync(dirname(EVENT_LOG), constants.W_OK);
    return EVENT_LOG;
  } catch {
    return join(RUN, basename(EVENT_LOG));
  }
}
