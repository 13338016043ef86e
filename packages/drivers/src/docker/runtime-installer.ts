import { type ArchiveFiles, archiveOf, type Docker, statusOf } from '@rollcall/docker';
import { INIT } from '../images/node-config.ts';
import {
  ORIGINAL_LABEL,
  originalConfig,
  runtimeBinds,
  runtimeVolume,
  startFiles,
} from './mounted-runtime.ts';
import { statPath } from './path-stat.ts';
import { runToCompletion, withUnstartedContainer } from './temporary-container.ts';

const AS_ROOT = { User: '0:0', NetworkDisabled: true };
/** The shell's exit code. */
const NOT_EXECUTABLE = 126;

/** Completes a created container that mounts the runtime. The container keeps a prune from removing the volume. */
export class RuntimeInstaller {
  readonly #docker: Docker;
  /** By source, while it runs. */
  readonly #filling = new Map<string, Promise<void>>();
  #allowsExec: boolean | undefined;

  constructor(docker: Docker) {
    this.#docker = docker;
  }

  /** Volumes inherit `noexec`, which hardened servers set for /var. */
  async allowsExec(source: string): Promise<boolean> {
    this.#allowsExec ??= await this.#testExec(source);
    return this.#allowsExec;
  }

  async #testExec(Image: string): Promise<boolean> {
    const filters = { label: [ORIGINAL_LABEL], status: ['running'] };
    if ((await this.#docker.listContainers({ limit: 1, filters })).length > 0) return true;
    const Entrypoint = ['sh', '-c', 'cp /bin/true /volume; /volume/true'];
    const { exitCode } = await runToCompletion(this.#docker, {
      ...AS_ROOT,
      Image,
      Entrypoint,
      Volumes: { '/volume': {} },
    });
    return exitCode !== NOT_EXECUTABLE;
  }

  /** Call it before the container is created. */
  async initialize(binds: readonly string[], source: string): Promise<void> {
    const Binds = runtimeBinds(binds);
    if (Binds.length > 0)
      await withUnstartedContainer(this.#docker, { Image: source, HostConfig: { Binds } }, async () => {});
  }

  /** @throws Error with the engine's message */
  async install(id: string, source: string): Promise<void> {
    const container = this.#docker.getContainer(id);
    // An empty volume also lacks the mount point of a job's volume, which fails with another status.
    const filling = statPath(container, INIT).catch((error: unknown) =>
      statusOf(error) ? this.#fill(source) : Promise.reject(error),
    );
    const [found] = await Promise.all([container.inspect(), filling]);
    const { directory, required, optional } = startFiles(originalConfig(found.Config) ?? {}, found);
    const put = (files: ArchiveFiles) => container.putArchive(archiveOf(files), { path: directory });
    await put({ ...optional, ...required }).catch((error: unknown) =>
      statusOf(error) ? put(required) : Promise.reject(error),
    );
  }

  #fill(source: string): Promise<void> {
    const filling =
      this.#filling.get(source) ?? this.#export(source).finally(() => this.#filling.delete(source));
    this.#filling.set(source, filling);
    return filling;
  }

  async #export(source: string): Promise<void> {
    const { exitCode, output } = await runToCompletion(this.#docker, {
      Image: source,
      Entrypoint: ['/opt/rollcall/bin/export-runtime', '/volume'],
      ...AS_ROOT,
      HostConfig: { Binds: [`${runtimeVolume(source)}:/volume`] },
    });
    if (exitCode !== 0) throw new Error(output.trim().split(/\r?\n/)[0] || `exit code ${exitCode}`);
  }
}
