/** The Compose files that `init` edits. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { CliError, DEFAULT_SERVICE } from '@rollcall/deploy';
import { findComposeFiles, type Selection } from '../source/find-files.ts';
import { readData } from './yaml-text.ts';

export interface Source {
  readonly path: string;
  /** With its original line endings, and without a byte order mark. */
  readonly text: string;
  readonly isNew: boolean;
  /** Restores the file's encoding. */
  encode(text: string): Buffer;
}

/** @returns the main file, then those that Compose merges with it */
export async function findSources(
  directory: string,
  selection: Selection,
): Promise<{ sources: [Source, ...Source[]]; envFiles: readonly string[] }> {
  const { files, envFiles } = await findComposeFiles(selection, directory);
  const [found, ...overrides] = files;
  const hasDockerfile = existsSync(join(directory, 'Dockerfile'));
  // A Compose file in a parent directory may belong to another project.
  const isElsewhere =
    found && selection.file.length === 0 && relative(directory, found.path).startsWith('..');
  if (found && !(isElsewhere && hasDockerfile))
    return {
      sources: await Promise.all([readSource(found.path), ...overrides.map(({ path }) => readSource(path))]),
      envFiles,
    };
  if (!hasDockerfile) {
    throw new CliError('FILE_UNFIT', `${directory} has neither a Dockerfile nor a Compose file`, {
      advice: 'Write a Dockerfile for your app first, for example with `docker init`.',
    });
  }
  const text = `services:\n  ${DEFAULT_SERVICE}:\n    build: .\n`;
  const path = join(directory, 'compose.yaml');
  return { sources: [{ path, text, isNew: true, encode: (text) => Buffer.from(text) }], envFiles };
}

/** Compose reads UTF-8, and UTF-16 with a byte order mark. */
export async function readSource(path: string): Promise<Source> {
  const bytes = await readFile(path).catch((cause: NodeJS.ErrnoException) => {
    throw new CliError('FILE_UNFIT', `${path} cannot be read (${cause.code})`, { cause });
  });
  const isBigEndian = bytes[0] === 0xfe;
  const encoding = isBigEndian || bytes[0] === 0xff ? 'utf16le' : 'utf8';
  const inByteOrder = (each: Buffer) => (isBigEndian ? each.swap16() : each);
  const [, mark = '', text = ''] = /^(\uFEFF?)(.*)$/s.exec(inByteOrder(bytes).toString(encoding)) ?? [];
  return { path, text, isNew: false, encode: (text) => inByteOrder(Buffer.from(mark + text, encoding)) };
}

export function parseSource({ path, text }: Source): unknown {
  try {
    return readData(text);
  } catch (cause) {
    // The other lines of the message quote the file, which may contain secrets.
    const [reason = ''] = (cause as Error).message.split('\n');
    throw new CliError('FILE_UNFIT', `${path} is not valid YAML: ${reason.replace(/:$/, '')}`, { cause });
  }
}

export async function writeSource({ path, encode }: Source, text: string): Promise<void> {
  // Writing in place keeps the file's owner, mode and links.
  await writeFile(path, encode(text)).catch((cause: NodeJS.ErrnoException) => {
    throw new CliError('FILE_UNFIT', `${path} cannot be written (${cause.code})`, { cause });
  });
}
