/** Compose warns about an unset variable by its name, which may be the part of a password that follows a `$`. */

import { relative, resolve } from 'node:path';
import { bareReferrers } from '../source/dollar-signs.ts';
import { type ComposeFile, readComposeFile } from '../source/find-files.ts';
import { readWritten, type Substitutes } from './env-files.ts';
import { referencesIn } from './shell-variables.ts';

/** In an error, the quotes have backslashes. */
export const UNSET_VARIABLE = /The \\?"(\w+)\\?" variable is not set/;
const ADVICE =
  'has a $ that Compose reads as an unset variable, so a part of the value is lost. Put the value in single quotes.';

interface Project {
  readonly files: readonly ComposeFile[];
  readonly directory: string;
  readonly envFiles: readonly string[];
  readonly substitutes: Substitutes;
}

/** Keeps such a warning only for a name that a Compose file has, or that an env file has in braces. */
export async function withoutValues(lines: readonly string[], project: Project): Promise<string[]> {
  if (!lines.some((line) => UNSET_VARIABLE.test(line))) return [...lines];
  const { files, directory } = project;
  const written = await readWritten({ files, directory, interpolate: async (value) => value }).catch(
    () => undefined,
  );
  const ofServices = (written?.envFiles ?? [])
    .map((each) => resolve(each.directory, each.file))
    .filter((path) => !project.substitutes.has(path));
  const envFiles = await Promise.all(
    [...new Set([...project.envFiles, ...ofServices])].map((path) =>
      readComposeFile(path).catch(() => ({ path, text: '' })),
    ),
  );
  const named = new Set([
    ...referencesIn(JSON.stringify(written?.documents ?? files)),
    ...envFiles.flatMap(({ text }) => text.match(/(?<=\$\{)\w+/g) ?? []),
  ]);
  const rewritten = lines.flatMap((line) => {
    const name = UNSET_VARIABLE.exec(line)?.[1];
    if (name === undefined) return line;
    const places = envFiles.flatMap(({ path, text }) => {
      // A decrypted file has a temporary path.
      const source = relative(directory, path).replace(/^\.\..*/, 'an env file');
      return bareReferrers(text, name).map((each) => `${each} in ${source} ${ADVICE}`);
    });
    if (named.has(name)) return [line, ...places];
    return places.length > 0 ? places : `a value in an env file or an included file ${ADVICE}`;
  });
  return [...new Set(rewritten)];
}
