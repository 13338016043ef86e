import { readFile } from 'node:fs/promises';
import { parseEnvFile } from '@rollcall/app-file';
import {
  CliError,
  type Engine,
  type Environment,
  type FoundContainer,
  type GivenSecrets,
  RESERVED_VARIABLES,
  type SecretFile,
  versionSecrets,
} from '@rollcall/deploy';
import { decodeText } from '@rollcall/templating/files';

/**
 * The variables on the command line: those of `--env` win over those in files, and later files over earlier ones.
 *
 * @param warn gets a sentence for each ambiguous value in a file
 * @returns undefined without any of these options
 * @throws CliError `USAGE`
 */
export async function givenVariables(
  {
    env,
    'env-file': files,
  }: {
    readonly env: Environment | undefined;
    readonly 'env-file': readonly string[] | undefined;
  },
  warn: (warning: string) => void,
): Promise<Environment | undefined> {
  return files ? { ...(await readEnvFiles(files, warn)), ...env } : env;
}

async function readEnvFiles(files: readonly string[], warn: (warning: string) => void): Promise<Environment> {
  const all: Environment[] = [];
  for (const file of files) {
    const { variables, warnings } = parseEnvFile(await textOf(file), file);
    all.push(variables);
    for (const warning of warnings) warn(warning);
  }
  const variables: Environment = Object.assign({}, ...all);
  for (const [name, option] of Object.entries(RESERVED_VARIABLES)) {
    if (!Object.hasOwn(variables, name)) continue;
    throw new CliError('USAGE', `${name} is not allowed in --env-file; use ${option} instead`);
  }
  return variables;
}

async function textOf(file: string): Promise<string> {
  try {
    return decodeText(await readFile(file), file);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? `${file} does not exist` : message;
    throw new CliError('USAGE', `--env-file cannot be read: ${why}`, { cause: error });
  }
}

/**
 * Reads secret files, and gives them version IDs.
 *
 * @throws CliError `USAGE` when a file cannot be read
 */
export async function givenSecrets(
  files: readonly SecretFile[],
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<GivenSecrets> {
  const contents = new Map<string, Buffer>();
  for (const { name, file } of files) {
    const text = await readFile(file).catch((error: NodeJS.ErrnoException) => {
      throw new CliError('USAGE', `--secret ${name}: ${file} cannot be read (${error.code})`, {
        cause: error,
      });
    });
    contents.set(name, text);
  }
  return await versionSecrets(contents, containers, engine);
}
