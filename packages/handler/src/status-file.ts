import { readFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import type { Log } from '@rollcall/membership';
import { writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import { outOfMemorySchema } from './out-of-memory.ts';
import type { Before } from './role.ts';
import type { NodeStatus } from './status.ts';

/** Writes the status file, and the file that exists while the node is healthy. A burst of changes is written once. */
export class StatusFile {
  readonly #paths: { readonly status: string; readonly healthy: string };
  readonly #onError: (error: Error) => void;
  #pending: (() => NodeStatus) | undefined;
  #writing: Promise<void> | undefined;
  #failing = false;

  /** `onError` is called when a write fails, and not again until a write has succeeded. */
  constructor(paths: { status: string; healthy: string }, onError: (error: Error) => void) {
    this.#paths = paths;
    this.#onError = onError;
  }

  /** Calls `make` only when the status is written, so that it is the latest. */
  write(make: () => NodeStatus): void {
    this.#pending = make;
    this.#writing ??= this.#writePending();
  }

  /** Resolves when everything is written. */
  async close(): Promise<void> {
    await this.#writing;
  }

  async #writePending(): Promise<void> {
    // Yield, so that a burst of synchronous changes results in one write.
    await Promise.resolve();
    while (this.#pending) {
      const make = this.#pending;
      this.#pending = undefined;
      await this.#writeOnce(make());
    }
    this.#writing = undefined;
  }

  async #writeOnce(status: NodeStatus): Promise<void> {
    try {
      await writeIfChanged(this.#paths.status, `${JSON.stringify(status)}\n`, { durable: false });
      if (status.problem === undefined) await writeFile(this.#paths.healthy, healthyText(status));
      else await rm(this.#paths.healthy, { force: true });
      this.#failing = false;
    } catch (error) {
      if (!this.#failing) this.#onError(error as Error);
      this.#failing = true;
    }
  }
}

/**
 * `rollcall ps` skips reading the status if this file has content. It can get a file's size without an exec.
 */
function healthyText({ phase, outOfMemory }: NodeStatus): string {
  return phase === 'running' && !outOfMemory ? 'untroubled\n' : '';
}

const Status = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ phase: v.string(), roleStatus: v.unknown(), outOfMemory: v.exactOptional(outOfMemorySchema) }),
);

/**
 * Reads the last status of a previous handler. Returns undefined for the first handler, because a container
 * always starts without a status file. An invalid file is logged and ignored.
 */
export function readBefore(file: string, log: Pick<Log, 'warn'>): Before | undefined {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
  const status = v.safeParse(Status, text);
  if (!status.success) {
    log.warn(
      { file, problem: status.issues[0].message },
      'ignoring the invalid status of a previous handler',
    );
    return undefined;
  }
  const { phase, ...known } = status.output;
  return { isDraining: phase === 'draining' || phase === 'drained', ...known };
}
