import { AMPLE_TIME, Stage, type TestContainer, until } from '@rollcall/testkit';
import { inject } from 'vitest';
import { promised } from './promised.ts';

export const image = inject('image');

export const SCANDIR = '/run/rollcall/scandir';

type Options = Omit<Parameters<Stage['run']>[0], 'image'>;

interface Status {
  readonly boot?: string;
  readonly phase?: string;
}

/** Containers of the image under test in a new network. They share one host name, so only one may run at a time. */
export class Containers {
  readonly stage: Stage;
  readonly #network: string;

  static async open(): Promise<Containers> {
    const stage = await Stage.open('contract');
    return new Containers(stage, await stage.network());
  }

  private constructor(stage: Stage, network: string) {
    this.stage = stage;
    this.#network = network;
  }

  start(options: Options = {}): Promise<TestContainer> {
    return this.stage.run({
      image,
      network: this.#network,
      aliases: ['rollcall'],
      hostname: 'node-1',
      ...options,
      env: { ...AMPLE_TIME, ...promised.env, ...options.env },
    });
  }

  async runToEnd(options: Options): Promise<{ exitCode: number; output: string }> {
    const container = await this.start(options);
    return { exitCode: await container.waitForExit(), output: await container.logs() };
  }

  /** The directories that the image writes to. */
  async writableDirectories(): Promise<string[]> {
    const { output } = await this.runToEnd({ cmd: ['sh', '-c', 'cat /opt/rollcall/writes/*'] });
    return output.trim().split('\n');
  }

  async close(): Promise<void> {
    await this.stage.close();
  }
}

export async function untilRunning(container: TestContainer, accept = (_: Status) => true): Promise<Status> {
  return await until(
    'the node to run',
    async (): Promise<Status> => JSON.parse((await container.readFile('/run/rollcall/status.json')) ?? '{}'),
    { accept: (status) => status.phase === 'running' && accept(status) },
  );
}
