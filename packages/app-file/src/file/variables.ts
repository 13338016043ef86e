/** Compose's variables, as far as `init` needs them. It also works without Compose. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText } from '@rollcall/templating/files';

export type Variables = Readonly<Record<string, string | undefined>>;

/** Stands for the value of a variable that is not set yet. */
export const UNKNOWN = '?';

/** `$NAME`, or a `${…}` that contains no other variable. */
const INNERMOST = /\$(\w+)|\$\{(\w+)(?:(:?)([-+?])([^$}]*))?\}/g;
/** The lines of a quoted value are no definitions, although the last one of a PEM key looks like one. */
const DEFINITION =
  /^[ \t]*(?:export[ \t]+)?([\w.[\]-]+)[ \t]*[=:][ \t]*(?:(["'])((?:\\.|(?!\2)[^\\])*)\2(?=[ \t]*(?:#|$))|(["'])(.*?)\4|(.*))/gm;
/** Stops a variable that refers to itself. */
const MAX_DEPTH = 8;

/** https://docs.docker.com/reference/compose-file/interpolation/ */
export function interpolate(text: string, variables: Variables, depth = MAX_DEPTH): string {
  const next = text.replace(INNERMOST, (_, bare, braced, colon, operator, operand) => {
    const name = bare ?? braced;
    const given = Object.hasOwn(variables, name) ? variables[name] : undefined;
    const value = colon && given === '' ? undefined : given;
    if (operator === '+') return value === undefined ? '' : operand;
    return value ?? (operator === '-' ? operand : UNKNOWN);
  });
  return next === text || depth === 0 ? next : interpolate(next, variables, depth - 1);
}

/** Returns the variables of the shell and of the env files, by default the project's `.env`. */
export async function readVariables(directory: string, envFiles: readonly string[]): Promise<Variables> {
  const files = await Promise.all(
    (envFiles.length > 0 ? envFiles : [join(directory, '.env')]).map(readEnvFile),
  );
  return Object.assign({}, ...files, process.env, { PWD: directory });
}

/** Each line is parsed by itself, so that one with a syntax that only Compose reads does not hide the others. */
export async function readEnvFile(path: string): Promise<Variables> {
  const text = await readFile(path)
    .then((bytes) => decodeText(bytes, path))
    .catch(() => '');
  return Object.fromEntries(
    [...text.matchAll(DEFINITION)].map(([, name, , lines, , quoted, bare = '']) => [
      name,
      lines ?? quoted ?? bare.replace(/\s#.*/, '').trim(),
    ]),
  );
}
