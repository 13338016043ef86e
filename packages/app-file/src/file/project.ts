/** A Compose project on disk. Compose itself merges and interpolates its files. */
import { dirname } from 'node:path';
import { CliError, type Text } from '@rollcall/deploy';
import { Compose } from '@rollcall/drivers';
import { type ComposeFile, findComposeFiles, isAppFile, type Selection } from '../find-files.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { mergedExtensions, withExtensions } from './merge.ts';
import { invalidFile, type Problem, problemLines } from './problems.ts';
import { type Mapping, mappingAt } from './values.ts';
import { parseResolved, parseWritten } from './yaml.ts';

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
   * @returns undefined if there is no Compose file, or it has no `x-rollcall`
   * @throws CliError `COMPOSE_ABSENT`, `COMPOSE_FAILED`
   */
  static async find(selection: Selection, session: ProjectSession): Promise<Project | undefined> {
    const { signal, directory = process.cwd() } = session;
    const { files, directory: found, envFiles } = await findComposeFiles(selection, directory);
    if (!isAppFile(files)) return undefined;
    const named = selection.file.length > 0 ? files.map(({ path }) => path) : [];
    const options = { profile: selection.profile, 'env-file': envFiles };
    return new Project(files, await Compose.find(named, signal, found, options), directory);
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
   * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
   */
  async read(
    options: readonly string[] = [],
    name?: string,
  ): Promise<{ document: unknown; warnings: string[] }> {
    const [{ yaml, warnings }, merged] = await Promise.all([
      this.compose.config(options, name),
      mergedExtensions(this.files, async (text) =>
        text.includes('$') ? (await this.interpolate({ text })).text : text,
      ),
    ]);
    this.reject(this.#unsetVariables(warnings));
    const isInterpolated = !options.includes('--no-interpolate');
    const document = parseOutput(yaml, isInterpolated);
    if (!merged.top && Object.keys(merged.services).length === 0) return { document, warnings };
    const project = String(mappingAt(document)['name']);
    const resolved = isInterpolated ? await this.interpolate(merged, project) : merged;
    return { document: withExtensions(document, resolved), warnings };
  }

  /**
   * Fills in the variables in all strings of a value.
   *
   * @param project the value of COMPOSE_PROJECT_NAME
   * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
   */
  async interpolate<Value extends object>(value: Value, project?: string): Promise<Value> {
    return (await this.#resolve({ 'x-value': value }, project))['x-value'] as Value;
  }

  /** Returns a variable as Compose sees it: from the shell, or else from the project's `.env`. */
  async variable(name: string): Promise<string | undefined> {
    const { services } = await this.#resolve({
      services: { probe: { image: 'probe', environment: [name] } },
    });
    const value = mappingAt(mappingAt(mappingAt(services)['probe'])['environment'])[name];
    return value === undefined || value === null ? undefined : String(value);
  }

  /** Has Compose interpolate a document with this project's variables. */
  async #resolve(document: object, project = 'probe'): Promise<Mapping> {
    const text = JSON.stringify({ services: { probe: { image: 'probe' } }, ...document });
    const { yaml, warnings } = await this.compose.configOf(text, project, this.directory);
    this.reject(this.#unsetVariables(warnings));
    return mappingAt(parseOutput(yaml, true));
  }

  /** An empty name or host would silently select another cluster. */
  #unsetVariables(warnings: readonly string[]): Problem[] {
    const unset = warnings.flatMap((warning) => /^The "(\w+)" variable is not set/.exec(warning)?.[1] ?? []);
    const written = unset.length === 0 ? [] : this.files.map(({ text }) => mappingAt(parseWritten(text)));
    const places = [
      { path: ['name'], values: written.map((each) => each['name']) },
      { path: [EXTENSION, 'host'], values: written.map((each) => mappingAt(extensionOf(each))['host']) },
    ];
    return places.flatMap(({ path, values }) => {
      const words = String(values.findLast((value) => value !== undefined)).match(/(?<=\$\{?)\w+/g);
      return unset
        .filter((name) => words?.includes(name))
        .map((name) => ({
          path,
          reason: `needs the variable ${name}. Set it, or give it a default: \${${name}:-}`,
        }));
    });
  }

  /** Describes each problem with its file, service and key. */
  describe(problems: readonly Problem[]): Text[] {
    return problemLines(problems, this.files, this.#workingDirectory);
  }

  /** @throws CliError `APP_FILE_INVALID` unless there are no problems */
  reject(problems: readonly Problem[]): void {
    if (problems.length > 0) throw invalidFile(this.describe(problems));
  }
}

function parseOutput(yaml: string, isEscaped: boolean): unknown {
  try {
    return parseResolved(yaml, isEscaped);
  } catch (cause) {
    throw new CliError('COMPOSE_FAILED', '`docker compose config` did not print valid YAML', {
      advice: 'Try another version of Docker Compose.',
      cause,
    });
  }
}
