/** Has Compose read a project without production's variables, env files and secrets. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { CliError, type PreviewId } from '@rollcall/deploy';
import { readDocument } from '../app/read-app.ts';
import { compileApp } from '../file/compile.ts';
import {
  allNamedEnvFiles,
  envFileOverrides,
  fileOverrides,
  filesIn,
  readWritten,
} from '../file/env-files.ts';
import { REMOTE_FILE } from '../file/layers.ts';
import type { Project } from '../file/project.ts';
import { hiddenVariables, unset } from '../file/shell-variables.ts';
import { ownVariables, PREVIEW_ENV_FILE, placementProject, readEnvFile } from './env-file.ts';
import { previewUrl } from './routes.ts';
import { includedDefaults, placeholders, placementVariables, serviceVariables } from './variables.ts';

export interface Preview extends PreviewId {
  readonly project: Project;
  /** Empty for an app without HTTP routes. */
  readonly url: string;
  /** The variables with production's values that services use, too. */
  readonly inherited: readonly string[];
  /** Maps production's env files and secrets to the preview's, by absolute path. */
  readonly substitutes: ReadonlyMap<string, string>;
}

/**
 * Compose merges one more file into a preview's project, which exists while `use` runs.
 *
 * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
 */
export async function withPreview<T>(
  production: Project,
  id: PreviewId,
  use: (preview: Preview) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-preview-'));
  try {
    return await use(await openPreview(production, id, join(directory, 'override.yaml')));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function openPreview(production: Project, id: PreviewId, override: string): Promise<Preview> {
  const [placement, envFile] = await Promise.all([
    placementProject(production, id.name),
    readEnvFile(production),
  ]);
  const { documents, envFiles, included } = await readWritten(placement);
  const services = [...new Set(envFiles.map(({ service }) => service))];
  production.reject([
    ...documents
      .filter(({ include = [] }) =>
        JSON.stringify(include)
          .split('"')
          .some((each) => REMOTE_FILE.test(each) || each.includes('$')),
      )
      .map(() => ({
        path: ['include'],
        reason:
          'must have local paths without variables, so that a preview can replace the included env files',
      })),
    ...(envFile ? [] : services).map((service) => ({
      path: ['services', service, 'env_file'],
      reason: `is for production. Create ${PREVIEW_ENV_FILE}, which replaces it in a preview`,
    })),
  ]);
  const placing = await placement.variables(placementVariables(documents));
  const variables = {
    ...unset(hiddenVariables(documents, envFile?.text ?? '')),
    ...placeholders(documents, envFile?.text ?? ''),
    ...placing,
  };
  const inherited = serviceVariables(documents, envFile?.text ?? '').filter(
    (name) => name in placing && !(name in ownVariables(id.name)),
  );
  const open = (url?: string) =>
    production.variant({
      envFiles: envFile ? [envFile.path] : [],
      variables: { ...variables, ...ownVariables(id.name, url) },
      override,
    });

  const ownEnvFile = envFile?.path ?? join(production.directory, PREVIEW_ENV_FILE);
  const text = envFileOverrides(new Map(services.map((each) => [each, [ownEnvFile]])));
  await writeFile(override, text);
  Object.assign(variables, await includedDefaults(included, open));
  // Only Compose can resolve the routes and the paths of the secrets.
  const { document } = await readDocument(await open(), id.cluster).catch(explainMissingVariable);
  const replaced = [
    join(production.directory, '.env'),
    ...production.envSources,
    ...included.flatMap((each) => each.envFiles),
    ...allNamedEnvFiles(production.files),
    ...(await pathsIn(production, envFiles)),
  ];
  const secrets = documents.flatMap((each) => filesIn(each, 'secrets'));
  const substitutes = new Map([
    ...[...(await pathsIn(production, secrets)), ...filesIn(document, 'secrets').map(({ file }) => file)].map(
      (file) => [file, `${file}.preview`] as const,
    ),
    ...replaced.map((file) => [file, ownEnvFile] as const),
  ]);
  await writeFile(override, text + fileOverrides(document, substitutes, production.directory));
  const url = previewUrl(compileApp(document).partial, id);
  return { ...id, project: await open(url), url, substitutes, inherited };
}

function lacksVariable(error: unknown): error is CliError {
  return error instanceof CliError && error.advice.some((line) => line.includes('required variable'));
}

function explainMissingVariable(error: unknown): never {
  if (!lacksVariable(error)) throw error;
  throw error.withAdvice(
    `A preview reads its variables from ${PREVIEW_ENV_FILE}. To pass one on from the shell, add NAME=$NAME there.`,
  );
}

/** Resolves written paths. It omits one that requires a variable which this machine lacks. */
async function pathsIn(
  project: Project,
  written: readonly { file: string; directory?: string }[],
): Promise<string[]> {
  const paths = written.map(async ({ file, directory = project.directory }) => {
    try {
      return [resolve(directory, file.includes('$') ? (await project.interpolate({ file })).file : file)];
    } catch (error) {
      if (lacksVariable(error)) return [];
      throw error;
    }
  });
  return (await Promise.all(paths)).flat();
}
