/** Finds the files that Compose will read, to tell whether they are for Rollcall and to name them in messages. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { delimiter, dirname, join, resolve } from 'node:path';
import { decodeText } from '@rollcall/templating/files';
import { CliError } from '../../model/errors.ts';
import { parseEnvFile } from '../desired/env-syntax.ts';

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

/**
 * Returns the given files, else those in COMPOSE_FILE, else the nearest one in the directory or above it with its
 * override file. The result is empty if there are none.
 *
 * @throws CliError `COMPOSE_FAILED` if a file cannot be read
 */
export async function findComposeFiles(given: readonly string[], directory: string): Promise<ComposeFile[]> {
  const named = given.length > 0 ? given : await configuredFiles(directory);
  const paths = named.length > 0 ? named.map((path) => resolve(directory, path)) : defaultFiles(directory);
  return await Promise.all(paths.map(async (path) => ({ path, text: await readText(path) })));
}

/** Whether the files describe a deployment, rather than a project that only Compose runs. */
export function isAppFile(files: readonly ComposeFile[]): boolean {
  return files.some(({ text }) => /^[^#\n]*\bx-rollcall["']?\s*:/im.test(text));
}

async function configuredFiles(directory: string): Promise<string[]> {
  const value = process.env['COMPOSE_FILE'] ?? (await dotEnvValue(join(directory, '.env')));
  return value?.split(process.env['COMPOSE_PATH_SEPARATOR'] || delimiter).filter((path) => path !== '') ?? [];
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
  if (main !== undefined) return [main, first(OVERRIDES) ?? []].flat();
  return dirname(directory) === directory ? [] : defaultFiles(dirname(directory));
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
