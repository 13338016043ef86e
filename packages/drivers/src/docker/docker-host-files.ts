import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  CLUSTER_LABEL,
  type Copy,
  type CopyEntry,
  type DataPath,
  type FileOwner,
  type HostFiles,
  isCopy,
} from '@rollcall/deploy';
import { type Container, type Docker, firstFileOf } from '@rollcall/docker';
import type Dockerode from 'dockerode';
import { type Headers, pack } from 'tar-stream';
import { eachEntry } from './archive-entries.ts';
import { engineError } from './engine-error.ts';
import { statPath } from './path-stat.ts';
import { COPY_CONTENT, volumeDirectory } from './subpaths.ts';
import { ignoreMissing, type WithImage, withUnstartedContainer } from './temporary-container.ts';

const MOUNT_POINT = '/rollcall-files';
const CONTENT = `${MOUNT_POINT}/${COPY_CONTENT}`;
/** Lists the path and the digest of each uploaded file. */
const MANIFEST = `${MOUNT_POINT}/manifest.json`;
/** The last entry of an upload, so an interrupted one lacks it. */
const COMPLETE = `${MOUNT_POINT}/complete`;

export class DockerHostFiles implements HostFiles {
  readonly #docker: Docker;
  readonly #host: string;
  readonly #withAnyImage: WithImage;

  constructor(docker: Docker, host: string, withAnyImage: WithImage) {
    this.#docker = docker;
    this.#host = host;
    this.#withAnyImage = withAnyImage;
  }

  /** The engine checks the source of this kind of mount when it creates the container, and mounts nothing yet. */
  async exists(path: string): Promise<boolean> {
    const Mounts = [{ Type: 'bind' as const, Source: path, Target: MOUNT_POINT, ReadOnly: true }];
    try {
      return await this.#withContainer(`look for ${path}`, { Mounts }, async () => true);
    } catch (error) {
      // A rootless engine cannot use what it cannot see.
      if (
        /source path does not exist|stat\w* .*: (no such file|not a directory|permission denied)/.test(
          String((error as Error).cause),
        )
      )
        return false;
      throw error;
    }
  }

  async hasData(source: string): Promise<boolean> {
    const file = await this.#withContainer(
      `read ${source}`,
      { Binds: [`${source}:${CONTENT}:ro`] },
      (container) => findEntry(container, async (_, { size }) => Boolean(size)),
    );
    return file !== undefined;
  }

  async create({ path, isFile, mode, owner }: DataPath): Promise<void> {
    const [, source = posix.dirname(path), inner = posix.basename(path)] =
      /^([\w.-]+)\/(.+)$/.exec(path) ?? [];
    const entry = { path: inner, mode, ...(isFile && { content: Buffer.alloc(0) }) };
    const Binds = [`${source}:${MOUNT_POINT}`];
    await this.#withContainer(`create ${path}`, { Binds }, async (container) => {
      if (await statPath(container, `${MOUNT_POINT}/${entry.path}`).catch(ignoreMissing)) return;
      await container.putArchive(archive([entry], await this.#idsOf(owner)), { path: MOUNT_POINT });
    });
  }

  async setOwner(volume: string, owner: FileOwner): Promise<void> {
    await this.#withContainer(
      `prepare the volume ${volume}`,
      { Binds: [`${volume}:${MOUNT_POINT}`] },
      async (container) =>
        container.putArchive(archive([{ path: MOUNT_POINT, mode: 0o755 }], await this.#idsOf(owner)), {
          path: '/',
        }),
    );
  }

  async upload(cluster: string, { volume, source, entries, owner }: Copy): Promise<void> {
    const mount = {
      Type: 'volume',
      Source: volume,
      Target: MOUNT_POINT,
      VolumeOptions: { Labels: { [CLUSTER_LABEL]: cluster } },
    };
    // dockerode's type requires options that the API does not.
    const Mounts = [mount as unknown as Dockerode.MountSettings];
    await this.#withContainer(`store ${source}`, { Mounts }, async (container) => {
      if (await statPath(container, COMPLETE).catch(ignoreMissing)) return;
      const manifest = entries.flatMap(({ path, content }) =>
        content ? [[posix.normalize(path), createHash('sha256').update(content).digest('hex')]] : [],
      );
      const all = [
        ...entries.map((entry) => ({ ...entry, path: posix.join(CONTENT, entry.path) })),
        {
          path: MANIFEST,
          mode: 0o400,
          content: Buffer.from(JSON.stringify(manifest)),
        },
        { path: COMPLETE, mode: 0o400, content: Buffer.alloc(0) },
      ];
      // The engine rejects a symbolic link that leaves the directory into which it extracts.
      await container.putArchive(archive(all, await this.#idsOf(owner)), { path: '/' });
    });
  }

  async copies(cluster: string): Promise<string[]> {
    const listing = this.#docker.listVolumes({ filters: { label: [`${CLUSTER_LABEL}=${cluster}`] } });
    const { Volumes } = await this.#attempt('list its volumes', listing);
    return (Volumes ?? []).map(({ Name }) => Name).filter(isCopy);
  }

  async writtenFile(volume: string, ignored: RegExp): Promise<string | undefined> {
    return await this.#withContainer(
      `read the volume ${volume}`,
      { Binds: [`${volume}:${MOUNT_POINT}`] },
      async (container) => {
        if (!(await statPath(container, COMPLETE).catch(ignoreMissing))) return undefined;
        const uploaded = new Map<string, string>(JSON.parse(await textOf(container, MANIFEST)));
        return await findEntry(container, async (path, { size }, content) => {
          // The engine adds empty files as mount points.
          if (!size || ignored.test(path)) return false;
          const digest = uploaded.get(posix.normalize(path));
          return digest === undefined || digest !== (await digestOf(content));
        });
      },
    );
  }

  /**
   * Returns the regular files of a copy.
   *
   * @throws CliError also `VOLUME_ABSENT`
   */
  async read(volume: string): Promise<Required<Omit<CopyEntry, 'link'>>[]> {
    await volumeDirectory(this.#docker, this.#host, volume);
    const files: Required<Omit<CopyEntry, 'link'>>[] = [];
    await this.#withContainer(
      `read the volume ${volume}`,
      { Binds: [`${volume}:${MOUNT_POINT}`] },
      (container) =>
        findEntry(container, async (path, { type, mode = 0, uid = 0, gid = 0 }, stream) => {
          if (type === 'file')
            files.push({ path, mode: mode & 0o777, uid, gid, content: await buffer(stream) });
          return false;
        }),
    );
    return files;
  }

  async #idsOf(owner: FileOwner | undefined): Promise<{ uid: number; gid: number }> {
    if (!owner) return { uid: 0, gid: 0 };
    const [user = '', group] = owner.user.split(':');
    return await withUnstartedContainer(this.#docker, { Image: owner.image }, async (container) => {
      const find = async (file: string, name: string) =>
        (await textOf(container, file))
          .split('\n')
          .map((line) => line.split(':'))
          .find(([each, , id]) => each === name || id === name) ?? [];
      const [, , uid = user, primary] = await find('/etc/passwd', user);
      const gid = group ? ((await find('/etc/group', group))[2] ?? group) : primary;
      return { uid: Number(uid) || 0, gid: Number(gid) || 0 };
    });
  }

  async #withContainer<T>(
    what: string,
    HostConfig: Dockerode.HostConfig,
    use: (container: Container) => Promise<T>,
  ): Promise<T> {
    return await this.#withAnyImage((Image) =>
      this.#attempt(what, withUnstartedContainer(this.#docker, { Image, HostConfig }, use)),
    );
  }

  async #attempt<T>(what: string, request: Promise<T>): Promise<T> {
    return await request.catch((error: unknown) => Promise.reject(engineError(this.#host, what, error)));
  }
}

function archive(entries: readonly CopyEntry[], owner: { uid: number; gid: number }): Readable {
  const tar = pack();
  for (const { path, content, link, ...access } of entries) {
    const header = { ...owner, ...access, name: path.replace(/^\//, '') };
    if (content) tar.entry(header, content);
    else tar.entry({ ...header, type: link ? 'symlink' : 'directory', linkname: link });
  }
  tar.finalize();
  return tar;
}

async function digestOf(content: Readable): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of content) hash.update(chunk);
  return hash.digest('hex');
}

async function textOf(container: Container, path: string): Promise<string> {
  return (await container.getArchive({ path }).then(firstFileOf, ignoreMissing)) ?? '';
}

/** Stops the download at the first match, because an app may have stored any amount. */
async function findEntry(
  container: Container,
  matches: (path: string, header: Headers, content: Readable) => Promise<boolean>,
): Promise<string | undefined> {
  let found: string | undefined;
  await eachEntry(container, CONTENT, async (header, content) => {
    const path = posix.relative(COPY_CONTENT, header.name);
    if (await matches(path, header, content)) found = path;
    return found === undefined;
  });
  return found;
}
