import { readFileSync, readlinkSync } from 'node:fs';
import { posix } from 'node:path';

/** The kernel's limit, after which it reports a loop. */
const LINKS_MAX = 40;

/**
 * The files of a running container as this machine sees them in /proc/PID/root, tmpfs included. Reading them there is
 * almost free, whereas an exec costs about 50 ms of CPU time.
 */
export class ProcRoot {
  readonly #id: string;
  readonly #process: string;

  /** @param pid the container's first process, as the engine reports it */
  constructor(id: string, pid: number) {
    this.#id = id;
    this.#process = `/proc/${pid}`;
  }

  /** False for a container that has exited, for an engine on another machine, and for a user other than root. */
  get isReadable(): boolean {
    try {
      readlinkSync(`${this.#process}/root`);
      return readFileSync(`${this.#process}/cgroup`, 'utf8').includes(this.#id);
    } catch {
      return false;
    }
  }

  /**
   * Applies a function such as `readFileSync` to a path of the container.
   *
   * @returns an undefined `value` if the path does not exist; undefined if the container cannot be read in this way
   */
  read<T>(path: string, reader: (path: string) => T): { value: T | undefined } | undefined {
    if (!this.isReadable) return undefined;
    try {
      return { value: reader(resolveIn(`${this.#process}/root`, path)) };
    } catch (error) {
      const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT' && this.isReadable;
      return isMissing ? { value: undefined } : undefined;
    }
  }
}

/** Follows symbolic links within a root. The kernel would follow an absolute one to this machine's files. */
export function resolveIn(root: string, path: string): string {
  const names = path.split('/');
  let resolved = '/';
  let links = 0;
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const next = posix.join(resolved, name);
    const target = linkTarget(root + next);
    if (target === undefined) {
      resolved = next;
      continue;
    }
    if (++links > LINKS_MAX) throw new Error(`${path} has too many symbolic links`);
    if (target.startsWith('/')) resolved = '/';
    names.unshift(...target.split('/'));
  }
  return root + resolved;
}

function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}
