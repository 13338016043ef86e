import { exec } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { connectEngine } from '@rollcall/engine';
import { dockerCommand, outerEnvironment, until } from '@rollcall/testkit';
import type { ShownCommand } from './guide.ts';
import { workspace } from './packed.ts';

/** For a busy machine; a command that hangs ends here. */
const LIMIT_MS = 900_000;

/** Runs a page's commands in a directory, as a user types them into a terminal. */
export class Terminal {
  readonly directory: string;
  /** Every line that was run. */
  readonly typed: string[] = [];
  readonly #environment: Record<string, string>;

  /** @param environment added to a terminal's environment and the engine of the tests */
  static async open(
    directory: string,
    environment: Readonly<Record<string, string>> = {},
  ): Promise<Terminal> {
    const [docker, { host }] = await Promise.all([dockerCommand(), connectEngine({ workspace })]);
    const outer = outerEnvironment();
    const PATH = [outer['PATH'], dirname(docker)].join(delimiter);
    return new Terminal(directory, { ...outer, PATH, DOCKER_HOST: host, ...environment });
  }

  /** Like `open`, with the workspace's `rollcall` on the PATH, as after a global install. */
  static async withCli(
    directory: string,
    environment: Readonly<Record<string, string>> = {},
  ): Promise<Terminal> {
    const terminal = await Terminal.open(directory, environment);
    const variables = terminal.#environment;
    variables['PATH'] = [join(workspace, 'node_modules/.bin'), variables['PATH']].join(delimiter);
    return terminal;
  }

  private constructor(directory: string, environment: Readonly<Record<string, string>>) {
    this.directory = directory;
    this.#environment = { ...environment };
  }

  /**
   * Runs a command that has to succeed. With an answer, it is repeated until its output has that, as the balancer
   * chooses which node answers.
   *
   * @param options appended to the command, such as a longer limit for a busy machine
   */
  async type({ line, answer }: ShownCommand, options = ''): Promise<string> {
    this.typed.push(line);
    const started = performance.now();
    const text =
      answer === undefined
        ? await this.run(line + options)
        : await until(`"${answer}" from ${line}`, () => this.run(line + options), {
            accept: (printed) => printed.includes(answer),
            limitMs: LIMIT_MS / 3,
          });
    console.log(`${((performance.now() - started) / 1000).toFixed(1)} s: ${line}`);
    return text;
  }

  /** @returns what it prints on stdout */
  async run(line: string): Promise<string> {
    if (!line.startsWith('eval ')) return await this.#shell(line);
    // Each line has its own shell, so the later ones get the exported variables from here.
    const variables = await this.#shell(`${line} && node --print 'JSON.stringify(process.env)'`);
    Object.assign(this.#environment, JSON.parse(variables));
    return '';
  }

  async #shell(line: string): Promise<string> {
    const { stdout } = await promisify(exec)(line, {
      cwd: this.directory,
      env: this.#environment,
      maxBuffer: 64 * 1024 * 1024,
      timeout: LIMIT_MS,
    });
    return stdout;
  }
}
