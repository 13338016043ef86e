/** The files that a container sees in its volumes. An empty entry whose path ends with a slash is a directory. */
import type { Files, HostState, MemoryContainer } from './host-state.ts';

const isWithin = (path: string, directory: string) => `${path}/`.startsWith(`${directory}/`);

export class MemoryFiles {
  readonly #host: HostState;
  readonly #container: MemoryContainer;

  constructor(host: HostState, container: MemoryContainer) {
    this.#host = host;
    this.#container = container;
  }

  /** Outside its volumes, it reads the container's own files. */
  read(path: string): string | undefined {
    const mount = this.#mountOf(path);
    return mount
      ? this.#host.volumes.get(mount.source)?.[path.slice(mount.path.length)]
      : this.#container.files[path];
  }

  /** The paths in the result follow that of the directory, and so begin with a slash. */
  tree(directory: string): Files {
    const entries = this.#container.mounts.flatMap(({ source, path }) =>
      Object.entries(this.#host.volumes.get(source) ?? {})
        .filter(([name]) => isWithin(path + name, directory))
        .map(([name, text]) => [(path + name).slice(directory.length), text]),
    );
    return Object.fromEntries(entries);
  }

  exists(directory: string): boolean {
    return this.#mountOf(directory)?.path === directory || Object.keys(this.tree(directory)).length > 0;
  }

  write(path: string, text: string): void {
    const [volume, name] = this.#writable(path);
    this.#host.writeVolume(volume, { [name]: text });
  }

  /** Removes a file or a directory. */
  remove(path: string): void {
    const [volume, name] = this.#writable(path);
    const others = Object.entries(this.#host.volumes.get(volume) ?? {}).filter(
      ([each]) => !isWithin(each, name),
    );
    this.#host.volumes.set(volume, Object.fromEntries(others));
  }

  #mountOf(path: string) {
    return this.#container.mounts.find((each) => isWithin(path, each.path));
  }

  #writable(path: string): [volume: string, name: string] {
    const mount = this.#mountOf(path);
    if (!mount?.isWritable) throw new Error(`${this.#container.name} has no writable volume at ${path}`);
    return [mount.source, path.slice(mount.path.length)];
  }
}
