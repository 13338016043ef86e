/** The file from which a preview gets its variables. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Project } from '../file/project.ts';
import { readComposeFile } from '../source/find-files.ts';
import { hiddenVariables } from './variables.ts';

export const PREVIEW_ENV_FILE = '.env.preview';

export async function readEnvFile({ directory }: Project) {
  const path = join(directory, PREVIEW_ENV_FILE);
  return existsSync(path) ? await readComposeFile(path) : undefined;
}

/** What a preview learns about itself. The default stands in until the file has been read for its routes. */
export function ownVariables(name: string, url = 'http://preview.invalid'): Record<string, string> {
  return { PREVIEW_NAME: name, PREVIEW_URL: url, PREVIEW_HOST: url && new URL(url).hostname };
}

export function unset(names: readonly string[]): Record<string, undefined> {
  return Object.fromEntries(names.map((name) => [name, undefined]));
}

/** Adds a preview's variables to production's. The result is only for finding out where the preview runs. */
export async function placementProject(production: Project, name: string): Promise<Project> {
  const envFile = await readEnvFile(production);
  return await production.variant({
    envFiles: [...production.envFiles, ...(envFile ? [envFile.path] : [])],
    variables: { ...unset(hiddenVariables([], envFile?.text ?? '')), ...ownVariables(name) },
  });
}
