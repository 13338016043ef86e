import { readTextIfPresent } from '@rollcall/templating/files';
import { EXTENSION } from '../file/extension.ts';
import type { Project } from '../file/project.ts';
import { localPath } from '../mounts/sources.ts';

export type Files = Pick<Project, 'directory' | 'reject'>;

export interface Content {
  readonly pattern: RegExp;
  readonly what: string;
}

export const PEM_CERTIFICATE: Content = { pattern: /-BEGIN CERTIFICATE-/, what: 'a PEM certificate' };

/**
 * Reads a key whose value is either the content, or the path of a file on this machine.
 *
 * @param path the key's place under `x-rollcall`
 */
export async function contentOrFile(
  given: string | undefined,
  path: readonly string[],
  { pattern, what }: Content,
  project: Files,
): Promise<string | undefined> {
  const value = given?.trim();
  if (!value) return undefined;
  const text = pattern.test(value)
    ? value
    : ((await readTextIfPresent(localPath(value, project.directory)).catch(() => '')) ?? '');
  const reason = `must be ${what}, or the path of a readable file with that content`;
  if (!pattern.test(text)) project.reject([{ path: [EXTENSION, ...path], reason }]);
  // Compose expands `\n` only in double quotes.
  return text.replaceAll('\\n', '\n').trim();
}
