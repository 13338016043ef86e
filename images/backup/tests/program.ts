import {
  type BackupConfig,
  CONFIG_FILE,
  FILES_DIRECTORY,
  type Outcome,
  parseOutcome,
  type Result,
  STATE_DIRECTORY,
  type Subcommand,
} from '@rollcall/backup';
import { type ContainerOptions, type Stage, type TestContainer, until } from '@rollcall/testkit';

export const PROGRAM = '/opt/rollcall/bin/rollcall-backup';
export const BUSYBOX = '/opt/rollcall/bin/busybox';
export const DATA = `${FILES_DIRECTORY}/data`;

/** Adds the program to a database's Dockerfile. */
export const withProgram = (dockerfile: string) => `${dockerfile}\nCOPY --from=rollcall/backup /opt/ /opt/`;
export const custom = (dump: string) => ({ kind: 'custom', dump, restore: 'cat > /loaded' }) as const;

/** Runs a script, which must succeed. @returns its stdout, trimmed */
export async function shell(container: TestContainer, script: string, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await container.exec(['bash', '-ec', script, 'bash', ...args]);
  if (exitCode !== 0) throw new Error(`${script} exited with ${exitCode}: ${stderr}`);
  return stdout.trim();
}

/** An idle container, in which a test runs the backup program. */
export class Program {
  readonly container: TestContainer;
  #config: Partial<BackupConfig> = {
    app: 'shop',
    service: 'db',
    keep: {},
    restoreTest: 'never',
    source: { kind: 'volumes' },
  };

  private constructor(container: TestContainer) {
    this.container = container;
  }

  static async start(stage: Stage, config: Partial<BackupConfig>, options: Partial<ContainerOptions> = {}) {
    // As PID 1, the shell reaps orphans.
    const idle = { entrypoint: ['bash', '-c', 'sleep infinity & wait'], healthCheck: 'never' } as const;
    const program = new Program(
      await stage.run({ image: 'rollcall/backup', user: '0:0', ...idle, ...options }),
    );
    await program.shell(`mkdir -p ${STATE_DIRECTORY} ${DATA} /run/secrets`);
    await program.configure(config);
    return program;
  }

  async configure(changes: Partial<BackupConfig>): Promise<void> {
    this.#config = { ...this.#config, ...changes };
    await this.shell(`echo "$1" > ${CONFIG_FILE}`, JSON.stringify(this.#config));
  }

  async #outcome<S extends Subcommand>(subcommand: S, ...args: string[]): Promise<Outcome<S>> {
    const { stdout, stderr, exitCode } = await this.container.exec([PROGRAM, subcommand, '--json', ...args]);
    const outcome = parseOutcome(subcommand, stdout);
    if (!outcome || exitCode !== Number('error' in outcome))
      throw new Error(`exit code ${exitCode}: ${stdout}${stderr}`);
    return outcome;
  }

  /** Rejects with `CODE: message`. */
  async run<S extends Subcommand>(subcommand: S, ...args: string[]): Promise<Result<S>> {
    const outcome = await this.#outcome(subcommand, ...args);
    if ('error' in outcome) throw new Error(`${outcome.error.code}: ${outcome.error.message}`);
    return outcome.result;
  }

  /** @returns the ID of the snapshot */
  async backUp(...args: string[]): Promise<string> {
    return (await this.run('backup', ...args)).snapshot.id;
  }

  /** The IDs of the app's snapshots, newest first. */
  async ids(): Promise<string[]> {
    return (await this.run('list')).snapshots.map(({ id }) => id);
  }

  shell(script: string, ...args: string[]): Promise<string> {
    return shell(this.container, script, ...args);
  }

  /** Starts a backup whose dump stops half-way, until `/continue` exists. */
  async startStalled(): Promise<{ dump: string; program: string; ended: Promise<string> }> {
    await this.shell('rm -f /pids /continue');
    const half = 'head -c 2M /dev/urandom';
    const source = custom(
      `${half}; echo $$ $PPID > /pids; until test -e /continue; do sleep 0.1; done; ${half}`,
    );
    await this.configure({ source });
    const ended = this.backUp().catch((error: Error) => error.message);
    const pids = await until(
      'the dump to stall',
      async () => (await this.container.readFile('/pids')) || undefined,
    );
    const [dump = '', program = ''] = pids.trim().split(' ');
    return { dump, program, ended };
  }
}
