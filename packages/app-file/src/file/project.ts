/** A Compose project on disk. Compose itself merges and interpolates its files. */

import { existsSync } from 'node:fs';
import { devNull } from 'node:os';
import { dirname, join } from 'node:path';
import { CliError, type Text } from '@rollcall/deploy';
import { Compose } from '@rollcall/drivers';
import { isEncrypted, readablePath } from '../source/encrypted-file.ts';
import {
  type ComposeFile,
  type FoundFiles,
  findComposeFiles,
  isAppFile,
  readComposeFile,
  type Selection,
} from '../source/find-files.ts';
import { writePrivateFile } from '../source/private-file.ts';
import {
  allNamedEnvFiles,
  namedEnvFile,
  openNamedEnvFile,
  type Substitutes,
  substitutingFile,
} from './env-files.ts';
import { withExactEnvironments } from './exact-environment.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { mergedExtensions, withExtensions } from './merge.ts';
import { invalidFile, type Problem, problemLines } from './problems.ts';
import { hiddenVariables, unset } from './shell-variables.ts';
import { unquotedSchedules } from './unquoted.ts';
import { UNSET_VARIABLE, withoutValues } from './unset-variables.ts';
import { type Mapping, mappingAt } from './values.ts';
import { parseResolved, parseWritten } from './yaml.ts';

const AS_JSON = ['--format', 'json'];

export interface ProjectSession {
  readonly signal: AbortSignal;
  /** The default is the process's working directory. */
  readonly directory?: string;
}

interface Origin extends Required<ProjectSession>, Pick<Selection, 'profile'> {
  readonly found: FoundFiles;
  readonly hidden?: readonly string[];
  readonly envSources?: readonly string[];
  readonly substitutes?: Substitutes | undefined;
  readonly unreadable?: CliError | undefined;
}

interface Variation extends Pick<Origin, 'substitutes' | 'unreadable'> {
  /** These replace `.env`, even if there are none. */
  readonly envFiles: readonly string[];
  /** Changes to the shell's variables. Undefined removes one. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** The path of a file without `x-rollcall` that is merged last. */
  readonly override?: string;
}

export class Project {
  readonly files: readonly ComposeFile[];
  readonly compose: Compose;
  /** Relative paths in the files are relative to this. */
  readonly directory: string;
  readonly #origin: Origin;

  /**
   * @returns undefined if there is no Compose file, or it has no `x-rollcall`
   * @throws CliError `COMPOSE_ABSENT`, `COMPOSE_FAILED`
   */
  static async find(selection: Selection, session: ProjectSession): Promise<Project | undefined> {
    const { signal, directory = process.cwd() } = session;
    const found = await findComposeFiles(selection, directory);
    const { files, envFiles } = found;
    if (!isAppFile(files)) return undefined;
    const origin = { found, signal, directory, profile: selection.profile };
    const own = namedEnvFile(files);
    if (own || envFiles.some(isEncrypted)) return await Project.#withEnvFiles(origin, own);
    const named = selection.file.length > 0 ? files.map(({ path }) => path) : [];
    const options = { profile: selection.profile, 'env-file': envFiles };
    return new Project(await Compose.find(named, signal, found.directory, options), origin);
  }

  /** @param own the file that the app names, which those on the command line replace */
  static async #withEnvFiles(given: Origin, own: string | undefined): Promise<Project> {
    const isOwn = own !== undefined && given.found.envFiles.length === 0;
    const origin = { ...given, envSources: isOwn ? [own] : given.found.envFiles };
    try {
      const envFiles = await Promise.all(origin.envSources.map(isOwn ? openNamedEnvFile : readablePath));
      const texts = await Promise.all((own ? envFiles : []).map(readComposeFile));
      const hidden = texts.flatMap(({ text }) => hiddenVariables([], text));
      const variation = { envFiles, variables: unset(hidden) };
      const project = await Project.#open({ ...origin, hidden }, variation);
      if (!own) return project;
      const substitutes = new Map(
        [join(project.directory, '.env'), ...allNamedEnvFiles(project.files)].map((path) => [
          path,
          envFiles.at(-1) ?? path,
        ]),
      );
      const override = writePrivateFile('yaml', await substitutingFile(project, substitutes));
      return await project.variant({ ...variation, override, substitutes });
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      return await Project.#open(origin, { envFiles: [], variables: {}, unreadable: error });
    }
  }

  static async #open(
    origin: Origin,
    { envFiles, variables, override, substitutes, unreadable }: Variation,
  ): Promise<Project> {
    const found = { ...origin.found, envFiles: envFiles.length > 0 ? envFiles : [devNull] };
    const paths = [...found.files.map(({ path }) => path), override ?? []].flat();
    const options = { profile: origin.profile, 'env-file': found.envFiles, variables };
    const compose = await Compose.find(paths, origin.signal, found.directory, options);
    return new Project(compose, { ...origin, found, substitutes, unreadable });
  }

  private constructor(compose: Compose, origin: Origin) {
    this.files = origin.found.files;
    this.compose = compose;
    this.directory = dirname(this.files[0]?.path ?? origin.directory);
    this.#origin = origin;
  }

  /** The absolute paths of the files from which Compose reads variables. Later ones take precedence. */
  get envFiles(): readonly string[] {
    const { envFiles, directory } = this.#origin.found;
    const usual = [this.directory, directory].map((each) => join(each, '.env'));
    return envFiles.length > 0 ? envFiles : [...new Set(usual)].filter(existsSync);
  }

  /** The same, before they were decrypted. */
  get envSources(): readonly string[] {
    return this.#origin.envSources ?? this.envFiles;
  }

  /** The shell's variables that `x-rollcall.env-file` overrides. */
  get hidden(): readonly string[] {
    return this.#origin.hidden ?? [];
  }

  get substitutes(): Substitutes {
    return this.#origin.substitutes ?? new Map();
  }

  /** Why the project lacks the variables of its env file. Only a command that needs them fails. */
  get unreadable(): CliError | undefined {
    return this.#origin.unreadable;
  }

  /** The same files with other variables. */
  async variant(variation: Variation): Promise<Project> {
    return await Project.#open(this.#origin, variation);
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
    const [{ yaml, warnings: given }, merged] = await Promise.all([
      this.compose
        .config(options, name)
        .catch((error) => this.#fail(error, this.files.flatMap(unquotedSchedules))),
      mergedExtensions(this.files, async (text) =>
        text.includes('$') ? (await this.interpolate({ text })).text : text,
      ),
    ]);
    this.reject(this.#unsetVariables(given));
    const warnings = await withoutValues(given, this);
    const isInterpolated = !options.includes('--no-interpolate');
    const document = await withExactEnvironments(parseOutput(yaml, isInterpolated), yaml, async () =>
      parseOutput((await this.compose.config([...options, ...AS_JSON], name)).yaml, isInterpolated),
    );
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
    return (await this.variables([name]))[name];
  }

  /** The same for several variables. It omits those that are not set. */
  async variables(names: readonly string[]): Promise<Record<string, string>> {
    const { services } = await this.#resolve({ services: { probe: { image: 'probe', environment: names } } });
    const values = Object.entries(mappingAt(mappingAt(mappingAt(services)['probe'])['environment']));
    return Object.fromEntries(
      values.flatMap(([name, value]) => (value === null ? [] : [[name, String(value)]])),
    );
  }

  /** Has Compose interpolate a document with this project's variables. */
  async #resolve(document: object, project = 'probe'): Promise<Mapping> {
    const text = JSON.stringify({ services: { probe: { image: 'probe' } }, ...document });
    const { yaml, warnings } = await this.compose
      .configOf(text, project, this.directory)
      .catch((error) => this.#fail(error));
    this.reject(this.#unsetVariables(warnings));
    const readJson = async () =>
      parseOutput((await this.compose.configOf(text, project, this.directory, AS_JSON)).yaml, true);
    return mappingAt(await withExactEnvironments(parseOutput(yaml, true), yaml, readJson));
  }

  /** Compose's errors come with its warnings. */
  async #fail(error: unknown, more: readonly Text[] = []): Promise<never> {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(error.code, error.message, {
      advice: [...(await withoutValues(error.advice, this)), ...more],
    });
  }

  /** An empty name or host would silently select another cluster. */
  #unsetVariables(warnings: readonly string[]): Problem[] {
    const unset = warnings.flatMap((warning) => UNSET_VARIABLE.exec(warning)?.[1] ?? []);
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
    return problemLines(problems, this.files, this.#origin.directory);
  }

  /** @throws CliError `APP_FILE_INVALID` unless there are no problems */
  reject(problems: readonly Problem[]): void {
    if (problems.length > 0) throw invalidFile(this.describe(problems));
  }
}

function parseOutput(yaml: string, isEscaped: boolean): unknown {
  const binary = isEscaped && /^ *([\w.-]+): !!binary /m.exec(yaml)?.[1];
  if (binary)
    throw new CliError('FILE_UNFIT', `the value of ${binary} is not valid UTF-8`, {
      advice: 'Save its env file as UTF-8.',
    });
  try {
    return parseResolved(yaml, isEscaped);
  } catch (cause) {
    throw new CliError('COMPOSE_FAILED', '`docker compose config` did not print valid YAML', {
      advice: 'Try another version of Docker Compose.',
      cause,
    });
  }
}
