import { rm } from 'node:fs/promises';
import type { Log } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import type { HeldPort } from './parse.ts';

/** After this time, serving what is known is better than letting clients wait any longer. */
const PREPARATION_MS = 20_000;

/**
 * The balancer is unhealthy until it serves its held ports, because Swarm stops the old task as soon as the
 * new one is healthy.
 */
export const NOT_ACCEPTING = 'it does not accept clients yet';

export interface GateOptions {
  readonly held: readonly HeldPort[];
  readonly paths: {
    /** It exists once the gate is open. */
    readonly mark: string;
    /** The CLI creates it if another balancer has nodes in rotation. */
    readonly othersServe: string;
  };
  readonly log: Log;
  readonly now: () => number;
}

/**
 * Keeps a new balancer from accepting the connections of port holders until it can serve them. Until then, another balancer
 * accepts them, or they wait.
 */
export class Gate {
  readonly #options: GateOptions;
  readonly #expectsMembers: boolean;
  #isOpen: boolean;
  #deadline: number | undefined;

  /** Throws `FileError`. */
  static async prepare(options: GateOptions): Promise<Gate> {
    const { paths } = options;
    const exists = async (path: string) => (await readIfPresent(path)) !== undefined;
    const gate = new Gate(options, await exists(paths.mark), await exists(paths.othersServe));
    // The file only describes the container's first start.
    await rm(paths.othersServe, { force: true });
    return gate;
  }

  private constructor(options: GateOptions, isOpen: boolean, expectsMembers: boolean) {
    this.#options = options;
    this.#isOpen = isOpen;
    this.#expectsMembers = expectsMembers;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** The held ports that HAProxy's configuration should have. */
  get openPorts(): readonly number[] {
    return this.#isOpen ? this.#options.held.map(({ port }) => port) : [];
  }

  /**
   * Opens the gate unless something is missing. Call it while HAProxy runs.
   *
   * @param missing what the balancer still waits for
   * @param isAlone no server is a member. Other balancers do not count, because they may have failed to join as well.
   */
  async openUnless(missing: string | undefined, isAlone: boolean): Promise<void> {
    // It would respond with errors to requests that the other balancer can serve.
    if (isAlone && this.#expectsMembers) return;
    const { paths, log, now } = this.#options;
    this.#deadline ??= now() + PREPARATION_MS;
    if (missing !== undefined) {
      if (now() < this.#deadline) return;
      log.warn({ missing }, 'accepting connections although the balancer is not fully prepared');
    }
    this.#isOpen = true;
    // Without the mark, a restarted handler only makes clients wait for a moment.
    await writeIfChanged(paths.mark, '', { durable: false }).catch(() => undefined);
  }
}
