import {
  dockerTool,
  hostImage,
  NestedEngine,
  newestEngineOptions,
  type Stage,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { totalUsageDuring } from '../usage.ts';

export type Store = 'classic' | 'containerd';

export interface MachineOptions {
  readonly name: string;
  readonly store: Store;
  readonly network: string;
  /** The `rollcall` command. */
  readonly program: string;
}

/** The balancer's, and the two between which the baseline alternates. */
const PORTS = [80, 81, 82];

const SSH_CONFIG = 'IdentityFile /client/key\nStrictHostKeyChecking no\nLogLevel ERROR\n';
const REGISTRY_CONFIG =
  'version: 0.1\nstorage: { filesystem: { rootdirectory: /registry } }\nhttp: { addr: "127.0.0.1:5000" }\n';

/** A laptop or a server: an engine, and a container in its network namespace with sshd and the command-line tools. */
export class Machine {
  readonly engine: NestedEngine;
  readonly tools: TestContainer;
  readonly #stage: Stage;

  static async start(stage: Stage, { name, store, network, program }: MachineOptions): Promise<Machine> {
    const image = await hostImage(stage);
    const own = store === 'classic' ? { image, binds: [], flags: '' } : await newestEngineOptions(stage);
    const socket = `${await stage.memoryVolume(name)}:/socket`;
    const engine = await NestedEngine.start(stage, {
      ...own,
      network,
      aliases: [name],
      // Go's default, because the engine's memory is measured.
      env: { GOGC: '100' },
      ports: PORTS,
      binds: [...own.binds, socket],
      flags: `${own.flags} --host unix:///socket/docker.sock`,
    });
    const plugins = (['docker-compose', 'docker-buildx'] as const).map(
      async (each) => `${await dockerTool(each)}:/usr/libexec/docker/cli-plugins/${each}:ro`,
    );
    const checkout = program.replace(/\/packages\/cli\/.*/, '');
    const tools = await stage.run({
      image,
      network: `container:${engine.container.id}`,
      binds: [
        socket,
        `${checkout}:${checkout}:ro`,
        `${process.execPath}:/usr/bin/node:ro`,
        ...(await Promise.all(plugins)),
      ],
      files: {
        '/root/.ssh/config': SSH_CONFIG,
        '/registry.yml': REGISTRY_CONFIG,
        '/run/docker.sock': { type: 'symlink', linkname: '/socket/docker.sock' },
        '/usr/bin/rollcall': { type: 'symlink', linkname: program },
      },
      tmpfs: { '/registry': '', '/tmp': 'exec' },
      cmd: ['/usr/sbin/sshd', '-D'],
    });
    const machine = new Machine(stage, engine, tools);
    await until('sshd', () => machine.shell('ssh localhost docker version'));
    return machine;
  }

  private constructor(stage: Stage, engine: NestedEngine, tools: TestContainer) {
    this.#stage = stage;
    this.engine = engine;
    this.tools = tools;
  }

  /** @throws Error if the script fails */
  async shell(script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.tools.exec(['sh', '-ec', script]);
    if (exitCode !== 0) throw new Error(`\`${script}\` exited with code ${exitCode}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  async cpuDuring<Result>(run: () => Promise<Result>): Promise<{ cpuMs: number; result: Result }> {
    return await totalUsageDuring(this.#stage, [this.engine.container, this.tools], run);
  }

  async diskBytes(): Promise<number> {
    return Number((await this.engine.run('df', '-B1', '--output=used', '/var/lib/docker')).split(/\s+/)[1]);
  }

  /** The proportional set size of the engine and of all its containers. */
  async memoryBytes(): Promise<number> {
    const text = await this.engine.run('sh', '-c', 'cat /proc/[0-9]*/smaps_rollup || true');
    return [...text.matchAll(/^Pss: +(\d+)/gm)].reduce((sum, [, kib]) => sum + 1024 * Number(kib), 0);
  }
}
