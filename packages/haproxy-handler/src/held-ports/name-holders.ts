import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Holder, HolderDirectory } from './holder-directory.ts';

/** By service. A holder that has stopped stays listed, because its socket remains. */
export type NameHolders = ReadonlyMap<string, Holder>;

const SOCKET = /^name\.([\w.-]+)$/;

/** Finds the name holders by their sockets in a directory. */
export class NameHolderDirectory extends HolderDirectory<NameHolders> {
  constructor(path: string) {
    super(path, new Map());
  }

  protected async list(path: string): Promise<NameHolders> {
    const found = (await readdir(path)).flatMap((file) => {
      const service = SOCKET.exec(file)?.[1];
      const socket = join(path, file);
      return service
        ? [stat(socket).then(({ mtimeMs }) => [service, { socket, stamp: mtimeMs }] as const)]
        : [];
    });
    return new Map(await Promise.all(found));
  }
}
