/**
 * Reads from a container repeatedly through one exec. Each exec costs the engine's host about 50 ms of CPU time, and
 * over SSH also a new session.
 */
import { type ExecConnection, linesOf } from '@rollcall/docker';
import type { Engine } from './engine.ts';
import { execProgram } from './exec-program.ts';

/** A program of the runtime that prints one line and changes nothing. */
export interface PolledProgram {
  readonly program: string;
  readonly args: readonly string[];
  /**
   * A command that prints `=` and the program's current output for each line on its stdin. It must exit when its stdin
   * closes, which also happens when this process is killed.
   */
  readonly loop: readonly string[];
  /** The line for the loop; empty by default. */
  readonly input?: string;
  /** How long the program itself may wait. */
  readonly waitsMs?: number;
  /** Its loop is closed when it has not been used for this long. */
  readonly idleMs?: number;
}

const IDLE_MS = 5_000;
/** The loop of a paused container never responds, whereas the engine rejects a new exec at once. */
const RESPONSE_TIMEOUT_MS = 3_000;

/** The active pollers of each engine, keyed by container ID and loop command. */
const pollers = new WeakMap<Engine, Map<string, Poller>>();

/**
 * Returns a program's current output; undefined if it fails or the container is not running. If the loop does not
 * respond, this runs the program itself.
 */
export async function pollProgram(
  engine: Engine,
  id: string,
  { program, args, loop, input = '', waitsMs = 0, idleMs = IDLE_MS }: PolledProgram,
): Promise<string | undefined> {
  const active = pollers.get(engine) ?? new Map<string, Poller>();
  pollers.set(engine, active);
  const key = JSON.stringify([id, loop]);
  const open = () => engine.openExec(id, loop);
  const poller = active.get(key) ?? new Poller(open, idleMs, () => active.delete(key));
  active.set(key, poller);
  const line = await poller.request(input, waitsMs);
  if (line !== undefined) return line === '' ? undefined : line;
  const result = await execProgram(engine, id, program, args);
  return result?.exitCode === 0 ? result.stdout : undefined;
}

/** Opens a loop when it is needed, and again after its container has restarted. */
class Poller {
  readonly #open: () => Promise<ExecConnection | undefined>;
  readonly #idle: NodeJS.Timeout;
  #loop: Promise<Loop | undefined> | undefined;

  constructor(open: () => Promise<ExecConnection | undefined>, idleMs: number, onIdle: () => void) {
    this.#open = open;
    this.#idle = setTimeout(() => {
      onIdle();
      void this.#loop?.then((loop) => loop?.close());
    }, idleMs).unref();
  }

  async request(input: string, waitsMs: number): Promise<string | undefined> {
    this.#idle.refresh();
    // Engine errors are ignored here, because the caller's fallback reports them.
    this.#loop ??= this.#open().then(
      (connection) => connection && new Loop(connection),
      () => undefined,
    );
    const opening = this.#loop;
    const loop = await opening;
    const line = await loop?.request(input, waitsMs);
    if (line === undefined && !loop?.isMissing && this.#loop === opening) this.#loop = undefined;
    return line;
  }
}

/** A running loop. Its responses come in the order of the requests. */
class Loop {
  /** The engine has printed an error instead, because an older image lacks the command. */
  isMissing = false;
  readonly #connection: ExecConnection;
  readonly #waiting: ((line: string | undefined) => void)[] = [];

  constructor(connection: ExecConnection) {
    this.#connection = connection;
    // Only the timeout of a pending request keeps this process alive.
    connection.unref();
    const close = () => this.close();
    this.#read().then(close, close);
  }

  /** Undefined if the loop has exited or does not respond. */
  async request(input: string, waitsMs: number): Promise<string | undefined> {
    if (!this.#connection.writable) return undefined;
    const timeout = setTimeout(() => this.close(), RESPONSE_TIMEOUT_MS + waitsMs);
    const response = new Promise<string | undefined>((resolve) => this.#waiting.push(resolve));
    this.#connection.write(`${input}\n`);
    return await response.finally(() => clearTimeout(timeout));
  }

  close(): void {
    this.#connection.destroy();
    for (const resolve of this.#waiting.splice(0)) resolve(undefined);
  }

  async #read(): Promise<void> {
    for await (const { stream, text } of linesOf(this.#connection)) {
      if (stream === 'stdout' && text.startsWith('=')) this.#waiting.shift()?.(text.slice(1));
      else this.isMissing ||= /no such file/i.test(text);
    }
  }
}
