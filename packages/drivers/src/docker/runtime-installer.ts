import { type ArchiveFiles, archiveOf, type Docker, statusOf } from '@rollcall/docker';
import { INIT } from '../images/node-config.ts';
import { runToCompletion } from './host-script.ts';
import { originalConfig, runtimeBinds, runtimeVolume, startFiles } from './mounted-runtime.ts';
import { statPath } from './path-stat.ts';
import { withUnstartedContainer } from './unstarted-container.ts';

/** Completes a created container that mounts the runtime. The container keeps a prune from removing the volume. */
export class RuntimeInstaller {
  readonly #docker: Docker;
  /** By source, while it runs. */
  readonly #filling = new Map<string, Promise<void>>();

  constructor(docker: Docker) {
    this.#docker = docker;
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
      User: '0:0',
      NetworkDisabled: true,
      HostConfig: { Binds: [`${runtimeVolume(source)}:/volume`] },
    });
    if (exitCode !== 0) throw new Error(output.trim().split(/\r?\n/)[0] || `exit code ${exitCode}`);
  }
}
