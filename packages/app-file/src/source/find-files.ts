/** Finds the files that Compose will read, to tell whether they are for Rollcall and to name them in messages. */
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { devNull } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { CliError } from '@rollcall/deploy';
import { decodeText } from '@rollcall/templating/files';
import { parseEnvFile } from '../settings/env-syntax.ts';

/** In Compose's order of preference: `DefaultFileNames` and `DefaultOverrideFileNames` in compose-go. */
const NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const OVERRIDES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

export interface ComposeFile {
  /** An absolute path. */
  readonly path: string;
  readonly text: string;
}

/** The options that select a project, with the meaning that they have in Compose. */
export interface Selection {
  readonly file: readonly string[];
  readonly profile?: readonly string[] | undefined;
  readonly 'env-file'?: readonly string[] | undefined;
}

export interface FoundFiles {
  /** Empty if there are none. */
  readonly files: readonly ComposeFile[];
  /** The directory in which Compose finds the same files, and their `.env`. */
  readonly directory: string;
  /** The absolute paths of the files that replace `.env`. */
  readonly envFiles: readonly string[];
}

/**
 * Finds the given files, else those in COMPOSE_FILE, else those of the nearest project in the directory or above it.
 *
 * @throws CliError `COMPOSE_FAILED` if a file cannot be read, `USAGE` for an unfit `--env-file`
 */
export async function findComposeFiles(selection: Selection, start: string): Promise<FoundFiles> {
  const given = selection['env-file']?.map((path) => resolve(start, path));
  await Promise.all((given ?? []).map(requireRegularFile));
  const envFiles = given ?? process.env['COMPOSE_ENV_FILES']?.split(',').filter(Boolean) ?? [];
  const { paths, directory } = await findPaths(selection.file, envFiles, start);
  return {
    files: await Promise.all(paths.map((path) => readComposeFile(resolve(directory, path)))),
    directory,
    envFiles: envFiles.map((path) => resolve(directory, path)),
  };
}

/** Compose runs several times, and would find a pipe empty after the first. */
async function requireRegularFile(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() || path === devNull) return;
  throw new CliError('USAGE', `--env-file ${path} ${found ? 'is not a regular file' : 'does not exist'}`, {
    advice: 'Pass the path of a file, or export the variables instead.',
  });
}

/** @throws CliError `COMPOSE_FAILED` */
export async function readComposeFile(path: string): Promise<ComposeFile> {
  return { path, text: await readText(path) };
}

/** Whether the files describe a deployment, rather than a project that only Compose runs. */
export function isAppFile(files: readonly ComposeFile[]): boolean {
  return files.some(({ text }) => /^[^#\n]*\bx-rollcall["']?\s*:/im.test(text));
}

async function findPaths(
  given: readonly string[],
  envFiles: readonly string[],
  directory: string,
): Promise<{ paths: string[]; directory: string }> {
  const absolute = given.map((path) => resolve(directory, path));
  if (absolute[0] !== undefined) return { paths: absolute, directory: dirname(absolute[0]) };
  const reading = (envFiles.length > 0 ? envFiles : ['.env']).map((path) =>
    dotEnvValue(resolve(directory, path)),
  );
  const configured = process.env['COMPOSE_FILE'] ?? (await Promise.all(reading)).findLast(Boolean);
  const paths = configured
    ? configured.split(process.env['COMPOSE_PATH_SEPARATOR'] || delimiter)
    : defaultFiles(directory);
  return paths.length > 0 || dirname(directory) === directory
    ? { paths, directory }
    : await findPaths([], envFiles, dirname(directory));
}

/** Only this line is parsed, because the rest of the file may be meant for another program. */
async function dotEnvValue(path: string): Promise<string | undefined> {
  const text = await readText(path).catch(() => '');
  const line = text.match(/^[ \t]*(?:export[ \t]+)?COMPOSE_FILE[ \t]*=.*$/gm)?.at(-1);
  return line && parseEnvFile(line, path).variables['COMPOSE_FILE'];
}

function defaultFiles(directory: string): string[] {
  const first = (names: readonly string[]) => names.map((name) => join(directory, name)).find(existsSync);
  const main = first(NAMES);
  return main === undefined ? [] : [main, first(OVERRIDES) ?? []].flat();
}

async function readText(path: string): Promise<string> {
  try {
    return decodeText(await readFile(path), path);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const problem = code === 'ENOENT' ? `${path} does not exist` : `${path} cannot be read: ${message}`;
    throw new CliError('COMPOSE_FAILED', problem, { cause });
  }
}
