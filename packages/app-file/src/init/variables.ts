/** Compose's variables, as far as `init` needs them to understand `ports`. It also works without Compose. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText } from '@rollcall/templating/files';
import { parseEnvFile } from '../settings/env-syntax.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

/** Stands for the value of a variable that is not set yet. */
const UNKNOWN = '?';

/** `$NAME`, or a `${…}` that contains no other variable. */
const INNERMOST = /\$(\w+)|\$\{(\w+)(?:(:?)([-+?])([^$}]*))?\}/g;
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

/** Returns the variables of the shell and of the project's `.env`. Compose reports an invalid file afterwards. */
export async function readVariables(directory: string): Promise<Variables> {
  const path = join(directory, '.env');
  try {
    const text = decodeText(await readFile(path), path);
    // Unlike Docker, Compose allows a comment after an unquoted value.
    return { ...parseEnvFile(text.replace(/^([^"'\n]*?) #.*/gm, '$1'), path).variables, ...process.env };
  } catch {
    return process.env;
  }
}
