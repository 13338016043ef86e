import { type Docker, dockerAt, progressError } from '@rollcall/docker';
import type { TestContainer } from '../container.ts';
import type { ContainerOptions } from '../options.ts';
import { withPackages } from '../packages.ts';
import type { Stage } from '../stage.ts';
import { until } from '../until.ts';
import { preparedStore } from './prepared-images.ts';

const ENGINE_PORT = 2375;
/** Twice the default, because the engine and all of its containers share it. More would starve other tests. */
const CPU_SHARES = 2048;

const DOCKER = ['docker-cli', 'docker.io', 'iptables', 'pigz'];
const SSH = ['openssh-client', 'openssh-server', 'procps'];

/**
 * All hosts share one image, so that the packages are installed once. /client has ssh with its loader and libraries,
 * because this machine may have no ssh.
 */
const DOCKERFILE = `${withPackages([...DOCKER, ...SSH, 'docker-registry'])}
RUN set -eu; mkdir -p /client /run/sshd /root/.ssh; cd /client; \\
    cp /usr/bin/ssh $(ldd /usr/bin/ssh | grep -o '/[^ ]*') /etc/ssh/ssh_host_ed25519_key.pub .; mv ld-linux* loader; \\
    ssh-keygen -q -t ed25519 -N '' -f key; cp key.pub /root/.ssh/authorized_keys
`;

/**
 * Lets the engine create control groups. In version 2 a group with processes cannot have subgroups, so the processes
 * move to a new one.
 */
export const ALLOW_CGROUPS = `awk '$3 ~ /^cgroup/ { print $2 }' /proc/mounts | while read -r place; do mount -o remount,bind,rw "$place"; done
cd /sys/fs/cgroup
if test -e cgroup.controllers; then
  mkdir processes
  for process in $(cat cgroup.procs); do echo "$process" > processes/cgroup.procs || true; done
  sed 's/^/+/; s/ / +/g' cgroup.controllers > cgroup.subtree_control
fi`;
const START = `${ALLOW_CGROUPS}
if test -d /prepared && test -z "$(ls /var/lib/docker)"; then cp -a /prepared/. /var/lib/docker; fi
# As in the private engine: less CPU time for garbage collection, and Docker 29's soft limit of open files.
GOGC=\${GOGC:-400} exec dockerd --log-level warn --default-ulimit nofile=1024:$(ulimit -Hn) \\
  --host unix:///var/run/docker.sock --host tcp://0.0.0.0:${ENGINE_PORT} --tls=false`;

export interface NestedEngineOptions extends Omit<ContainerOptions, 'cmd' | 'privileged' | 'tmpfs'> {
  /** A script that runs before the engine starts. */
  readonly prepare?: string;
  /** A directory of this machine or a volume for the engine's data, which then survives a restart of the container. */
  readonly dataDirectory?: string;
  /** Further arguments for dockerd. */
  readonly flags?: string;
  /** Those of Rollcall's images that it has from the start. */
  readonly images?: readonly string[];
}

/** @returns the name of an image with Debian's Docker, sshd and registry */
export async function hostImage(stage: Stage): Promise<string> {
  return await stage.image('host', DOCKERFILE);
}

/** A Docker engine in a container, which the stage removes with everything on that engine. */
export class NestedEngine {
  readonly container: TestContainer;

  static async start(
    stage: Stage,
    {
      prepare = '',
      flags = '',
      ports = [],
      binds: given = [],
      images = [],
      dataDirectory,
      ...options
    }: NestedEngineOptions,
  ): Promise<NestedEngine> {
    const fill = async (directory: string) => {
      const engine = await NestedEngine.start(stage, {
        image: options.image,
        prepare,
        flags,
        binds: given,
        dataDirectory: directory,
      });
      await engine.load(await stage.docker.getImages({ names: images }));
      await engine.container.stop();
    };
    const kind = flags.includes('containerd-snapshotter=true') ? 'containerd' : 'classic';
    const binds =
      images.length > 0
        ? [...given, `${await preparedStore(stage, kind, images, fill)}:/prepared:ro`]
        : given;
    const container = await stage.run({
      ...options,
      privileged: true,
      ports: [ENGINE_PORT, ...ports],
      // On a disk, each fsync of the engine would wait for the writes of other tests.
      tmpfs: dataDirectory ? { '/run': 'exec', '/var/run': 'exec' } : { '/var/lib/docker': 'exec,suid,dev' },
      binds: dataDirectory ? [...binds, `${dataDirectory}:/var/lib/docker`] : binds,
      cmd: ['sh', '-euc', `${prepare}\n${START} ${flags}`],
    });
    await stage.docker.getContainer(container.id).update({ CpuShares: CPU_SHARES });
    const engine = new NestedEngine(container);
    await until('the nested engine', () => engine.client.version(), { limitMs: 300_000 });
    return engine;
  }

  private constructor(container: TestContainer) {
    this.container = container;
  }

  /** For DOCKER_HOST on this machine. It changes when the container restarts. */
  get address(): string {
    return `tcp://127.0.0.1:${this.container.port(ENGINE_PORT)}`;
  }

  get client(): Docker {
    return dockerAt({ DOCKER_HOST: this.address });
  }

  /**
   * Runs a command in the engine's container.
   *
   * @returns its trimmed stdout
   * @throws Error if it fails
   */
  async run(...argv: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.container.exec(argv);
    if (exitCode === 0) return stdout.trim();
    throw new Error(`\`${argv.join(' ')}\` exited with code ${exitCode}: ${stderr || stdout}`);
  }

  /** Imports an archive of images, as `docker load` does. */
  async load(archive: NodeJS.ReadableStream): Promise<void> {
    await requireSuccess(this.client, await this.client.loadImage(archive));
  }
}

export async function requireSuccess(docker: Docker, progress: NodeJS.ReadableStream): Promise<void> {
  const problem = await progressError(docker, progress);
  if (problem !== undefined) throw new Error(problem);
}
