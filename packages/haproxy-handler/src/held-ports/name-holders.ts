import { watch } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

export interface NameHolder {
  readonly socket: string;
  /** The socket's timestamp. It changes whenever the holder's ports must be taken again, as after its restart. */
  readonly stamp: number;
}

/** By service. A holder that has stopped stays listed, because its socket remains. */
export type NameHolders = ReadonlyMap<string, NameHolder>;

const SOCKET = /^name\.([\w.-]+)$/;

/** Finds the name holders by their sockets in a directory. */
export class NameHolderDirectory {
  readonly #path: string;
  #holders: NameHolders = new Map();

  constructor(path: string) {
    this.#path = path;
  }

  get holders(): NameHolders {
    return this.#holders;
  }

  /** Keeps the previous result if the directory cannot be read. */
  async read(): Promise<void> {
    this.#holders = await this.#list().catch(() => this.#holders);
  }

  watch(onChange: () => void): void {
    try {
      watch(this.#path, { persistent: false }, onChange).on('error', () => undefined);
    } catch {
      // The host is out of inotify instances. Each reconciliation reads the directory anyway.
    }
  }

  async #list(): Promise<NameHolders> {
    const found = (await readdir(this.#path)).flatMap((file) => {
      const service = SOCKET.exec(file)?.[1];
      const socket = join(this.#path, file);
      return service
        ? [stat(socket).then(({ mtimeMs }) => [service, { socket, stamp: mtimeMs }] as const)]
        : [];
    });
    return new Map(await Promise.all(found));
  }
}
