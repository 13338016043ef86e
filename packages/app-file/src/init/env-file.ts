/** Chooses the file from which a deploy takes its variables. */

import { existsSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { DEFAULT_SERVICE } from '@rollcall/deploy';
import { PRODUCTION_ENV_FILES } from '../dockerfile/build-context.ts';
import { ENV_FILE_KEY } from '../file/env-files.ts';
import { EXTENSION } from '../file/extension.ts';
import { readEnvFile } from '../file/variables.ts';
import type { Draft } from './draft.ts';
import { scalarText } from './yaml-text.ts';

/** @returns undefined for several given files, or one that other clones would not have at the same path */
export function productionEnvFile(directory: string, given: readonly string[]): string | undefined {
  const path = given[0] ?? PRODUCTION_ENV_FILES.map((name) => join(directory, name)).find(existsSync);
  return path && given.length <= 1 && !relative(directory, path).startsWith('..') ? path : undefined;
}

/** @param isNew whether `init` creates the Compose file */
export async function addEnvFiles(
  top: Draft,
  directory: string,
  production: string | undefined,
  isNew: boolean,
): Promise<void> {
  if (production) {
    top.set(
      [EXTENSION, ENV_FILE_KEY],
      scalarText(relative(directory, production)),
      'replaces .env in a deploy',
    );
    top.warnings.push(
      ...(await lostVariables(join(directory, '.env'), Object.keys(await readEnvFile(production)))),
    );
  }
  const hasOwn = existsSync(join(directory, '.env'));
  if (isNew && (hasOwn || production))
    top.set(['services', DEFAULT_SERVICE, 'env_file'], hasOwn ? '.env' : '[{ path: .env, required: false }]');
}

/** Warns about the variables of an env file that its replacement lacks. */
export async function lostVariables(replaced: string, kept: readonly string[]): Promise<string[]> {
  const lost = Object.keys(await readEnvFile(replaced)).filter((name) => !kept.includes(name));
  return lost.length > 0
    ? [`A deploy does not get these variables, which only ${basename(replaced)} has: ${lost.join(', ')}.`]
    : [];
}
