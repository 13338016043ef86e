import { posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { CLUSTER_LABEL, CliError, type EngineContainer, isBelow } from '@rollcall/deploy';
import { type ContainerFiles, type FileChanges, type FileCopy, isKept } from '@rollcall/deploy/internal';
import type { Container, Docker } from '@rollcall/docker';
import { archiveOf, statusOf } from '@rollcall/docker';
import { type Pack, pack } from 'tar-stream';
import { eachEntry } from './archive-entries.ts';
import { callApi } from './call-api.ts';
import { engineError } from './engine-error.ts';
import { asContainer } from './inspection.ts';
import { packPaths } from './partial-archive.ts';
import { statPath } from './path-stat.ts';
import type { WithImage } from './temporary-container.ts';
import { ignoreMissing, withUnstartedContainer } from './temporary-container.ts';

const MOUNT_POINT = '/rollcall-files';
const [ADDED, DELETED] = [1, 2];
/** The bits of Go's `fs.ModeType`, of which a regular file has none. */
const MODE_TYPE = 0x8f28_0000;
const HEAD_BYTES = 32;
/** The engine's walk through a running container fails if the app removes a file just then. */
const DIFF_ATTEMPTS = 3;

/** Finds a container, which may be on another host; undefined if its files are out of reach. */
export type FindContainer = (
  id: string,
) => Promise<{ readonly docker: Docker; readonly id: string } | undefined>;

export class DockerContainerFiles implements ContainerFiles {
  readonly #docker: Docker;
  readonly #host: string;
  readonly #withAnyImage: WithImage;
  readonly #find: FindContainer;
  readonly #stoppedTasks: () => Promise<EngineContainer[]>;

  constructor(
    docker: Docker,
    host: string,
    withAnyImage: WithImage,
    find: FindContainer,
    stoppedTasks: () => Promise<EngineContainer[]>,
  ) {
    this.#stoppedTasks = stoppedTasks;
    this.#docker = docker;
    this.#host = host;
    this.#withAnyImage = withAnyImage;
    this.#find = find;
  }

  async changes(id: string): Promise<FileChanges | undefined> {
    if (!(await this.#find(id))) return undefined;
    const list = (container: Container, attempts: number): Promise<{ Path: string; Kind: number }[] | null> =>
      container
        .changes()
        .catch((error: unknown) =>
          attempts > 1 && statusOf(error) === 500 ? list(container, attempts - 1) : Promise.reject(error),
        );
    const changes = await this.#read(id, (container) => list(container, DIFF_ATTEMPTS));
    // Without changes, the engine sends `null`, which dockerode passes on as bytes.
    return new Map(
      (Array.isArray(changes) ? changes : [])
        .filter(({ Kind }) => Kind !== DELETED)
        .map(({ Path, Kind }) => [Path, Kind === ADDED]),
    );
  }

  async writtenBytes(id: string): Promise<number> {
    const found = await this.#read(id, (container, docker) =>
      callApi<{ SizeRw?: number }>(docker, 'GET', `/containers/${container.id}/json`, { size: true }),
    );
    return found?.SizeRw ?? 0;
  }

  async stat(id: string, path: string): ReturnType<ContainerFiles['stat']> {
    const found = await this.#read(id, (container) => statPath(container, path));
    return found && (found.mode & MODE_TYPE) === 0
      ? { size: found.size, modifiedAt: Date.parse(found.mtime) }
      : undefined;
  }

  async head(id: string, path: string): Promise<Buffer> {
    let head = Buffer.alloc(0);
    await this.#read(id, (container) =>
      eachEntry(
        container,
        path,
        (_, content) =>
          new Promise((resolve) => {
            content
              .on('end', () => resolve(false))
              .on('data', (chunk: Buffer) => {
                head = Buffer.concat([head, chunk]);
                if (head.length >= HEAD_BYTES) resolve(false);
              });
          }),
      ),
    );
    return head;
  }

  async workingDirectory(id: string): Promise<string> {
    return (await this.#read(id, (container) => container.inspect()))?.Config.WorkingDir || '/';
  }

  archive(id: string, downloads: ReadonlyMap<string, readonly string[]>): AsyncIterable<Buffer> {
    const archive = pack();
    this.#read(id, (container) => packPaths(container, downloads, archive).then(() => true)).then(
      (isWhole) =>
        isWhole ??
        archive.destroy(new CliError('ENGINE_FAILED', 'the container was removed during the download')),
      (error: Error) => archive.destroy(error),
    );
    return archive;
  }

  async keep(id: string, name: string): Promise<void> {
    await this.#attempt(
      'rename a container',
      this.#docker.getContainer(id).rename({ name }).catch(ignoreMissing),
    );
  }

  /** A container's command cannot be changed, but its runtime cannot mount /proc on a file. */
  async preventStart(id: string): Promise<void> {
    const archive = archiveOf({ proc: { content: '', mode: 0o400 } });
    const writing = this.#docker.getContainer(id).putArchive(archive, { path: '/' });
    await this.#attempt('write to a container', writing.catch(ignoreMissing));
  }

  async kept(cluster?: string): Promise<EngineContainer[]> {
    const filters = { label: [cluster === undefined ? CLUSTER_LABEL : `${CLUSTER_LABEL}=${cluster}`] };
    const [own, tasks] = await Promise.all([
      this.#attempt('list its containers', this.#docker.listContainers({ all: true, filters })),
      this.#stoppedTasks(),
    ]);
    return [...own.map(asContainer).filter(isKept), ...tasks];
  }

  async copy(request: FileCopy): Promise<boolean> {
    const { from, into } = request;
    const transfer = (source: Container, root: string) =>
      this.#mounting(into, async (target) => {
        const archive = pack();
        const cancel = new AbortController();
        // The engine rejects a symbolic link that leaves the directory into which it extracts.
        const uploading = target.putArchive(archive, { path: '/', abortSignal: cancel.signal });
        try {
          return (await Promise.all([repack(source, root, request, archive), uploading]))[0];
        } finally {
          // The engine keeps a container locked during a transfer.
          cancel.abort();
          archive.destroy();
        }
      });
    if ('volume' in from) return await this.#mounting(from.volume, (source) => transfer(source, MOUNT_POINT));
    // A missing container would look like one without these files.
    const isWhole = await this.#read(from.container, async (source) => {
      const result = await transfer(source, '/');
      await source.inspect();
      return result;
    });
    if (isWhole === undefined)
      throw new CliError('ENGINE_FAILED', `a container was removed before its files were in ${into}`);
    return isWhole;
  }

  async #read<T>(
    id: string,
    use: (container: Container, docker: Docker) => Promise<T>,
  ): Promise<T | undefined> {
    const found = await this.#find(id);
    return (
      found &&
      (await this.#attempt(
        "read a container's files",
        use(found.docker.getContainer(found.id), found.docker).catch(ignoreMissing),
      ))
    );
  }

  #mounting<T>(source: string, use: (container: Container) => Promise<T>): Promise<T> {
    const HostConfig = { Binds: [`${source}:${MOUNT_POINT}`] };
    return this.#withAnyImage((Image) =>
      this.#attempt(
        `copy the files of ${source}`,
        withUnstartedContainer(this.#docker, { Image, HostConfig }, use),
      ),
    );
  }

  #attempt<T>(what: string, request: Promise<T>): Promise<T> {
    return request.catch((error: unknown) =>
      Promise.reject(error instanceof CliError ? error : engineError(this.#host, what, error)),
    );
  }
}

/** Streams files into an archive under their new names. @returns whether all were within the limit */
async function repack(
  source: Container,
  root: string,
  { paths, except, maxBytes, signal }: FileCopy,
  archive: Pack,
): Promise<boolean> {
  let room = maxBytes ?? Number.POSITIVE_INFINITY;
  let isWhole = true;
  let isFirst = true;
  for (const [from, to] of paths) {
    // Each name in a download starts with that of the requested path.
    const below = (base: string, name: string) => posix.join(base, ...name.split('/').slice(1), '.');
    const renamed = (name: string) => below(MOUNT_POINT + to, name).slice(1);
    await eachEntry(
      source,
      posix.join(root, from, '.'),
      async ({ name, linkname, type, size = 0, mode, uid, gid, mtime }, content) => {
        if (except.some((each) => isBelow(`${below(from, name)}/`, each))) return true;
        // An earlier path may lie within this one.
        if (below(from, name) !== from && paths.has(below(from, name))) return true;
        if (size > room) {
          isWhole = false;
          return false;
        }
        room -= size;
        // The app must be able to create files next to its own.
        if (isFirst && to !== '/')
          archive.entry({ name: MOUNT_POINT.slice(1), type: 'directory', mode: 0o755, uid, gid });
        isFirst = false;
        const header = {
          name: renamed(name),
          linkname: type === 'link' ? renamed(linkname ?? '') : linkname,
          type,
          size,
          mode,
          uid,
          gid,
          mtime,
        };
        if (type === 'file') await pipeline(content, archive.entry(header), signal ? { signal } : {});
        else archive.entry(header, Buffer.alloc(0));
        return true;
      },
    ).catch(ignoreMissing);
  }
  archive.finalize();
  return isWhole;
}
