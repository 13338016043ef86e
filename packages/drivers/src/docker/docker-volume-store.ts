import { posix } from 'node:path';
import {
  poll,
  systemClock,
  type VolumeDefinition,
  type VolumeFiles,
  type VolumeStore,
} from '@rollcall/deploy';
import { archiveOf, type Container, type Docker, entriesOf, statusOf } from '@rollcall/docker';
import type Dockerode from 'dockerode';
import { engineError } from './engine-error.ts';
import { ignoreMissing, type WithImage, withUnstartedContainer } from './temporary-container.ts';

const MOUNT_POINT = '/rollcall-volume';
/** Marks temporary containers. Its value is the name of the volume. */
const VOLUME_LABEL = 'rollcall.volume';
/** A temporary container that is older than this was left by an interrupted command. */
const LEFTOVER_SECONDS = 60;
/** A writer that has its turn for longer than this is assumed to have been killed. */
const TURN_MS = 15_000;
const POLL_MS = 100;

export class DockerVolumeStore implements VolumeStore {
  readonly #docker: Docker;
  readonly #host: string;
  readonly #withAnyImage: WithImage;

  constructor(docker: Docker, host: string, withAnyImage: WithImage) {
    this.#docker = docker;
    this.#host = host;
    this.#withAnyImage = withAnyImage;
  }

  async exists(name: string): Promise<boolean> {
    try {
      await this.#docker.getVolume(name).inspect();
      return true;
    } catch (error) {
      if (statusOf(error) === 404) return false;
      throw engineError(this.#host, `inspect the volume ${name}`, error);
    }
  }

  async list(label: string): Promise<Pick<VolumeDefinition, 'name' | 'labels'>[]> {
    const filters = { label: [label] };
    const { Volumes } = await this.#attempt('list its volumes', () => this.#docker.listVolumes({ filters }));
    return (Volumes ?? []).map(({ Name, Labels }) => ({ name: Name, labels: Labels }));
  }

  async ensure({ name, driver, driverOptions, labels }: VolumeDefinition): Promise<void> {
    if (await this.exists(name)) return;
    const options = { Name: name, Driver: driver, DriverOpts: { ...driverOptions }, Labels: { ...labels } };
    await this.#attempt(`create the volume ${name}`, () => this.#docker.createVolume(options));
  }

  async readFiles(name: string): Promise<Map<string, string>> {
    if (!(await this.exists(name))) return new Map();
    const entries = await this.#mounted(name, async (container) =>
      entriesOf(await container.getArchive({ path: MOUNT_POINT })),
    );
    const files = entries.filter(({ type }) => type === 'file');
    return new Map(files.map(({ path, content }) => [posix.basename(path), content.toString('utf8')]));
  }

  async writeFiles(name: string, files: ReadonlyMap<string, string>): Promise<void> {
    const entries = [...files].map(([file, content]) => [file, { content, mode: 0o400 }]);
    await this.#mounted(name, async (container) => {
      await container.putArchive(archiveOf(Object.fromEntries(entries)), { path: MOUNT_POINT });
      await this.#removeLeftovers(name, LEFTOVER_SECONDS);
    });
  }

  async open<T>(
    { name, labels }: Pick<VolumeDefinition, 'name' | 'labels'>,
    access: 'read' | 'write',
    use: (files: VolumeFiles) => Promise<T>,
  ): Promise<T> {
    // The engine creates the volume for the mount. dockerode's type requires options that the API does not.
    const mount = { Type: 'volume', Source: name, Target: MOUNT_POINT, VolumeOptions: { Labels: labels } };
    // The container's name is the lock, and a writer whose container was removed cannot write.
    const lock = `rollcall.writer.${name}`;
    const options = {
      ...(access === 'write' && { name: lock }),
      Labels: { [VOLUME_LABEL]: name },
      HostConfig: { Mounts: [mount as Dockerode.MountSettings] },
    };
    const inTurn = async (Image: string) => {
      const deadline = systemClock.now() + 3 * TURN_MS;
      for (;;) {
        try {
          return await withUnstartedContainer(this.#docker, { ...options, Image }, (each) =>
            use(filesIn(each)),
          );
        } catch (error) {
          if (statusOf(error) !== 409 || systemClock.now() > deadline) throw error;
          await this.#awaitTurn(lock);
        }
      }
    };
    return await this.#withAnyImage((image) =>
      this.#attempt(`access the volume ${name}`, () => inTurn(image)),
    );
  }

  async #awaitTurn(lock: string): Promise<void> {
    const holder = async () => (await this.#docker.getContainer(lock).inspect().catch(ignoreMissing))?.Id;
    const first = await holder();
    // The engine reserves a name before it lists the container.
    if (first === undefined) return await systemClock.sleep(POLL_MS);
    const pace = { everyMs: POLL_MS, timeoutMs: TURN_MS };
    if (await poll({ clock: systemClock }, pace, async () => (await holder()) !== first)) return;
    // Another waiting writer may be removing it, too.
    await this.#docker
      .getContainer(first)
      .remove({ force: true, v: true })
      .catch(() => undefined);
  }

  async discard(name: string): Promise<void> {
    if (!(await this.exists(name))) return;
    await this.#attempt(`remove the volume ${name}`, async () => {
      await this.#removeLeftovers(name, 0);
      await this.#docker.getVolume(name).remove();
    });
  }

  async #mounted<T>(name: string, use: (container: Container) => Promise<T>): Promise<T> {
    const options = {
      Labels: { [VOLUME_LABEL]: name },
      HostConfig: { Binds: [`${name}:${MOUNT_POINT}`] },
    };
    return await this.#withAnyImage((Image) =>
      this.#attempt(`access the volume ${name}`, () =>
        withUnstartedContainer(this.#docker, { ...options, Image }, use),
      ),
    );
  }

  /** Ages are relative to the newest container, because the engine's clock may differ from this machine's. */
  async #removeLeftovers(name: string, seconds: number): Promise<void> {
    const filters = { label: [`${VOLUME_LABEL}=${name}`] };
    const found = await this.#docker.listContainers({ all: true, filters });
    const newest = Math.max(...found.map(({ Created }) => Created));
    for (const { Id } of found.filter(({ Created }) => newest - Created >= seconds)) {
      await this.#docker.getContainer(Id).remove({ force: true, v: true });
    }
  }

  async #attempt<T>(what: string, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      throw engineError(this.#host, what, error);
    }
  }
}

function filesIn(container: Container): VolumeFiles {
  return {
    async read(name) {
      const archive = await container.getArchive({ path: `${MOUNT_POINT}/${name}` }).catch(ignoreMissing);
      return archive && (await entriesOf(archive))[0]?.content;
    },
    async write(files) {
      const entries = [...files].map(([file, content]) => [file, { content, mode: 0o400 }]);
      await container.putArchive(archiveOf(Object.fromEntries(entries)), { path: MOUNT_POINT });
    },
  };
}
