import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { CliError } from '@rollcall/deploy';
import type { DockerVariables } from '@rollcall/docker';

/** The Docker CLI plugin is preferred over the standalone program. */
const PROGRAMS = [['docker', 'compose'], ['docker-compose']] as const;

/** This is the first major version with `config --format json` and `up --no-recreate --scale`. */
const FIRST_MAJOR = 2;

/** A project may have megabytes of configuration. */
const MAX_OUTPUT = 64 * 1024 * 1024;
const ERROR_LINES = 8;
/** BuildKit ends a failed build with the step's last output and an excerpt from the Dockerfile. */
const BUILD_ERROR_LINES = 25;

/** The errors of Compose's parser for env files end with a value, or with the rest of the file. */
const QUOTED_VALUE =
  /(unterminated quoted value|unexpected character(?= .* in variable name)|failed to (?:read|load) [^\n]*?: invalid template)\b[:\s].*/is;

export interface BuildTarget {
  readonly project: string;
  readonly engine: DockerVariables;
  /** Applies to a service without `platform`. */
  readonly platform: string;
  /** Options of `docker compose build`. */
  readonly options: readonly string[];
  /** The text of a file that is merged last, and the paths of the project's own files. */
  readonly override: { readonly text: string; readonly files: readonly string[] } | undefined;
}

interface Config {
  readonly yaml: string;
  readonly warnings: string[];
}

/** Compose's options that select the services and the variables of a project. */
interface ComposeOptions {
  readonly profile?: readonly string[] | undefined;
  readonly 'env-file'?: readonly string[] | undefined;
  /** Changes to this process's environment. Undefined removes a variable. */
  readonly variables?: Variables;
}

type Variables = Readonly<Record<string, string | undefined>>;

/** The user's own `docker compose`. */
export class Compose {
  readonly #program: readonly [string, ...string[]];
  readonly #files: readonly string[];
  readonly #signal: AbortSignal;
  readonly #directory: string | undefined;
  readonly #variables: Variables;

  /**
   * @param files compose files; without any, Compose looks for one itself
   * @param directory its working directory, if that differs from this process's
   * @throws CliError `COMPOSE_ABSENT`
   */
  static async find(
    files: readonly string[],
    signal: AbortSignal,
    directory?: string,
    options: ComposeOptions = {},
  ): Promise<Compose> {
    const flags = (['profile', 'env-file'] as const).flatMap((name) =>
      (options[name] ?? []).flatMap((value) => [`--${name}`, value]),
    );
    const tried: string[] = [];
    for (const program of PROGRAMS) {
      const version = await versionOf(program, signal);
      const command = program.join(' ');
      if (version !== undefined && !isTooOld(version))
        return new Compose([...program, ...flags], files, signal, directory, options.variables);
      tried.push(version === undefined ? `\`${command}\` was not found` : `\`${command}\` is ${version}`);
    }
    throw new CliError('COMPOSE_ABSENT', `Docker Compose 2 or newer is required: ${tried.join(', ')}`, {
      advice: 'Install 2.24 or newer (https://docs.docker.com/compose/install), then try again.',
    });
  }

  private constructor(
    program: readonly [string, ...string[]],
    files: readonly string[],
    signal: AbortSignal,
    directory: string | undefined,
    variables: Variables = {},
  ) {
    this.#variables = variables;
    this.#directory = directory;
    this.#program = program;
    this.#files = files;
    this.#signal = signal;
  }

  /** Ignores the selected builder. Only an engine's own builder sees its images; any other would pull them. */
  withEngineBuilder(): Compose {
    // DOCKER_HOST selects the context `default`, whose builder has the same name.
    const variables = { ...this.#variables, BUILDX_BUILDER: 'default' };
    return new Compose(this.#program, this.#files, this.#signal, this.#directory, variables);
  }

  withSignal(signal: AbortSignal): Compose {
    return new Compose(this.#program, this.#files, signal, this.#directory, this.#variables);
  }

  /**
   * Runs one of its commands.
   *
   * @param project overrides the project name in the Compose file
   * @param engine overrides the engine that `docker` uses
   * @returns what it printed
   * @throws CliError `COMPOSE_FAILED` with the end of its messages
   */
  async run(words: readonly string[], project?: string, engine?: DockerVariables): Promise<string> {
    return (await this.#execute(words, project, engine)).stdout;
  }

  /**
   * Returns the project as YAML, with its files merged. The JSON format omits the `x-` keys of services.
   *
   * @throws CliError `COMPOSE_FAILED`
   */
  async config(options: readonly string[], project?: string): Promise<Config> {
    return asConfig(await this.#execute(['config', ...options], project));
  }

  /**
   * Like `config`, for a project that is given as text, with the variables of the project in a directory.
   *
   * @throws CliError `COMPOSE_FAILED`
   */
  async configOf(
    text: string,
    project: string,
    directory: string,
    options: readonly string[] = [],
  ): Promise<Config> {
    const fromInput = new Compose(this.#program, ['-'], this.#signal, directory, this.#variables);
    return asConfig(await fromInput.#execute(['config', ...options], project, undefined, text));
  }

  /** Returns Compose's plan for the services. Versions differ in whether they print it to stdout or stderr. */
  async dryRun(services: readonly string[], project: string, engine: DockerVariables): Promise<string> {
    const words = ['up', '--dry-run', '--no-start', '--no-deps', ...services];
    const { stdout, stderr } = await this.#execute(words, project, engine);
    return stdout + stderr;
  }

  /**
   * Builds the image of a service.
   *
   * @param onLine called for each line of Compose's output
   * @throws CliError `BUILD_FAILED` with the end of that output
   */
  async build(service: string, target: BuildTarget, onLine: (line: string) => void): Promise<void> {
    const { override } = target;
    if (!override) return await this.#build(service, target, onLine);
    const directory = await mkdtemp(join(tmpdir(), 'rollcall-build-'));
    try {
      const path = join(directory, 'override.yaml');
      await writeFile(path, override.text);
      const files = [...(this.#files.length > 0 ? this.#files : override.files), path];
      // With `--file`, Compose may read another `.env` than for the files that it has found itself.
      const merged = new Compose(
        this.#program,
        this.#files.length > 0 ? files : [],
        this.#signal,
        this.#directory,
        {
          ...this.#variables,
          COMPOSE_FILE: files.join(delimiter),
          COMPOSE_PATH_SEPARATOR: delimiter,
        },
      );
      await merged.#build(service, target, onLine);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }

  async #build(
    service: string,
    { project, engine, platform, options }: BuildTarget,
    onLine: (line: string) => void,
  ): Promise<void> {
    const env = {
      ...process.env,
      ...this.#variables,
      ...engine,
      DOCKER_DEFAULT_PLATFORM: platform,
      BUILDKIT_PROGRESS: 'plain',
      COMPOSE_PROGRESS: 'plain',
      // An attestation takes time, and gives a fully cached build a new image ID.
      BUILDX_NO_DEFAULT_ATTESTATIONS: '1',
    };
    const child = spawn(...this.#command(['build', ...options, service], project), {
      signal: this.#signal,
      cwd: this.#directory,
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const tail: string[] = [];
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        // `config` has reported it, and the name may be a part of a password.
        if (line.includes('variable is not set. Defaulting')) return;
        if (line.trim() !== '' && tail.push(line) > BUILD_ERROR_LINES) tail.shift();
        onLine(line);
      });
    }
    const [code] = await once(child, 'close').catch(({ message }: Error) => [void tail.push(message)]);
    this.#signal.throwIfAborted();
    if (code !== 0)
      throw new CliError('BUILD_FAILED', `the build of ${service} failed`, {
        advice: tail.map((line) => `  ${line}`),
      });
  }

  #command(words: readonly string[], project: string | undefined): [file: string, args: string[]] {
    const [file, ...plugin] = this.#program;
    const named = project === undefined ? [] : ['--project-name', project];
    const files = this.#files.flatMap((path) => ['--file', path]);
    return [file, [...plugin, ...named, ...files, ...words]];
  }

  async #execute(words: readonly string[], project?: string, engine?: DockerVariables, input = '') {
    const [file, args] = this.#command(words, project);
    const options = {
      signal: this.#signal,
      cwd: this.#directory,
      env: { ...process.env, ...this.#variables, ...engine },
      maxBuffer: MAX_OUTPUT,
    };
    try {
      const running = promisify(execFile)(file, args, options);
      // Compose may exit before it has read its input, and then reports why.
      running.child.stdin?.on('error', () => undefined).end(input);
      return await running;
    } catch (error) {
      this.#signal.throwIfAborted();
      const { stderr = '', message } = error as Error & { stderr?: string };
      const lines = stderr
        .replace(
          QUOTED_VALUE,
          '$1. Put the value in single quotes, close every quote, and save the file as UTF-8.',
        )
        .split(/\r?\n/)
        .filter((line) => line.trim() !== '');
      throw new CliError('COMPOSE_FAILED', `\`docker compose ${words[0]}\` failed`, {
        advice: lines.length > 0 ? lines.slice(-ERROR_LINES) : message,
        cause: error,
      });
    }
  }
}

function asConfig({ stdout, stderr }: { stdout: string; stderr: string }): Config {
  const warnings = [...stderr.matchAll(/level=warning msg="(.*)"/g)].map(([, message = '']) =>
    message.replace(/\\(.)/g, '$1'),
  );
  return { yaml: stdout, warnings: [...new Set(warnings)] };
}

/** A build from source or by a distribution can report `dev` or a commit. Compose 1 always reports its number. */
function isTooOld(version: string): boolean {
  const [, major] = /^(\d+)\./.exec(version) ?? [];
  return major !== undefined && Number(major) < FIRST_MAJOR;
}

/** Returns undefined if the program cannot be run. */
async function versionOf(
  [file, ...plugin]: readonly [string, ...string[]],
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const { stdout } = await promisify(execFile)(file, [...plugin, 'version', '--short'], { signal });
    return stdout.trim().replace(/^v/, '') || undefined;
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}
