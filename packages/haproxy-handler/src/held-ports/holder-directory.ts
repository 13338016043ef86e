import { watch } from 'node:fs';

/** The link touches this file every 5 s while the gateway and its holders run. Earlier versions never create it. */
export const PULSE_FILE = 'gateway.pulse';

export interface Holder {
  readonly socket: string;
  /** The socket's timestamp. It changes whenever the holder's ports must be taken again, as after its restart. */
  readonly stamp: number;
}

/**
 * The line of haproxy.cfg for take-sockets.c. A new stamp changes the fingerprint, which causes a reload.
 *
 * @param port the port to request from a name holder
 */
export function takeComment(prefix: string, { socket, stamp }: Holder, port = 0): string {
  return `# take ${prefix} ${port} ${socket} ${stamp}`;
}

/** Finds holders by their sockets in a directory. */
export abstract class HolderDirectory<Holders> {
  readonly #path: string;
  #holders: Holders;

  constructor(path: string, none: Holders) {
    this.#path = path;
    this.#holders = none;
  }

  get holders(): Holders {
    return this.#holders;
  }

  /** Keeps the previous result if the directory cannot be read. */
  async read(): Promise<void> {
    this.#holders = await this.list(this.#path).catch(() => this.#holders);
  }

  watch(onChange: () => void): void {
    try {
      watch(this.#path, { persistent: false }, (_, name) => name !== PULSE_FILE && onChange()).on(
        'error',
        () => undefined,
      );
    } catch {
      // The host is out of inotify instances. Each reconciliation reads the directory anyway.
    }
  }

  protected abstract list(path: string): Promise<Holders>;
}
