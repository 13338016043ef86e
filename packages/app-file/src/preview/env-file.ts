/** The file from which a preview gets its variables. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CliError } from '@rollcall/deploy';
import { namedEnvFile, openNamedEnvFile } from '../file/env-files.ts';
import type { Project } from '../file/project.ts';
import { hiddenVariables, unset } from '../file/shell-variables.ts';
import { readComposeFile } from '../source/find-files.ts';

export const PREVIEW_ENV_FILE = '.env.preview';

export async function readEnvFile({ files, directory }: Project) {
  const named = namedEnvFile(files, 'preview');
  const path = named ? await openNamedEnvFile(named) : join(directory, PREVIEW_ENV_FILE);
  return existsSync(path) ? await readComposeFile(path) : undefined;
}

/** What a preview learns about itself. The default stands in until the file has been read for its routes. */
export function ownVariables(name: string, url = 'http://preview.invalid'): Record<string, string> {
  return { PREVIEW_NAME: name, PREVIEW_URL: url, PREVIEW_HOST: url && new URL(url).hostname };
}

/** Adds a preview's variables to production's. The result is only for finding out where the preview runs. */
export async function placementProject(production: Project, name: string): Promise<Project> {
  let { unreadable } = production;
  const envFile = await readEnvFile(production).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    unreadable = error;
  });
  return await production.variant({
    unreadable,
    envFiles: [...production.envFiles, ...(envFile ? [envFile.path] : [])],
    variables: {
      ...unset([...production.hidden, ...hiddenVariables([], envFile?.text ?? '')]),
      ...ownVariables(name),
    },
  });
}
