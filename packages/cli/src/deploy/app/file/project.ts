/** A Compose project on disk. Compose itself merges and interpolates its files. */
import { dirname } from 'node:path';
import { parse } from 'yaml';
import { CliError } from '../../../model/errors.ts';
import { Compose } from '../../compose/program.ts';
import { type ComposeFile, findComposeFiles, isAppFile } from '../find-files.ts';
import { invalidFile, type Problem, problemLines } from './problems.ts';

export interface ProjectSession {
  readonly signal: AbortSignal;
  /** The default is the process's working directory. */
  readonly directory?: string;
}

export class Project {
  readonly files: readonly ComposeFile[];
  readonly compose: Compose;
  /** Relative paths in the files are relative to this. */
  readonly directory: string;
  readonly #workingDirectory: string;

  /**
   * @param given the files on the command line
   * @returns undefined if there is no Compose file, or it has no `x-rollcall`
   * @throws CliError `COMPOSE_ABSENT`, `COMPOSE_FAILED`
   */
  static async find(given: readonly string[], session: ProjectSession): Promise<Project | undefined> {
    const { signal, directory = process.cwd() } = session;
    const files = await findComposeFiles(given, directory);
    if (!isAppFile(files)) return undefined;
    return new Project(files, await Compose.find(given, signal, directory), directory);
  }

  private constructor(files: readonly ComposeFile[], compose: Compose, workingDirectory: string) {
    this.files = files;
    this.compose = compose;
    this.directory = dirname(files[0]?.path ?? workingDirectory);
    this.#workingDirectory = workingDirectory;
  }

  /**
   * @param options options of `docker compose config`
   * @param name overrides the project's name
   * @throws CliError `COMPOSE_FAILED`
   */
  async read(
    options: readonly string[] = [],
    name?: string,
  ): Promise<{ document: unknown; warnings: string[] }> {
    const { yaml, warnings } = await this.compose.config(options, name);
    // Compose doubles every dollar sign, so that it can read its own output.
    const text = options.includes('--no-interpolate') ? yaml : yaml.replaceAll('$$', () => '$');
    try {
      return { document: parse(text, { logLevel: 'error', prettyErrors: false }), warnings };
    } catch (cause) {
      throw new CliError('COMPOSE_FAILED', '`docker compose config` did not print valid YAML', {
        advice: 'Try another version of Docker Compose.',
        cause,
      });
    }
  }

  /** Returns a variable as Compose sees it: from the shell, or else from the project's `.env`. */
  async variable(name: string): Promise<string | undefined> {
    const probe = JSON.stringify({ services: { probe: { image: 'probe', environment: [name] } } });
    const yaml = await this.compose.configOf(probe, this.directory);
    const value: unknown = parse(yaml.replaceAll('$$', () => '$'))?.services?.probe?.environment?.[name];
    return typeof value === 'string' ? value : undefined;
  }

  /** Describes each problem with its file, service and key. */
  describe(problems: readonly Problem[]): string[] {
    return problemLines(problems, this.files, this.#workingDirectory);
  }

  /** @throws CliError `APP_FILE_INVALID` unless there are no problems */
  reject(problems: readonly Problem[]): void {
    if (problems.length > 0) throw invalidFile(this.describe(problems));
  }
}
