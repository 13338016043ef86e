/** Reads an app from its Compose project, with everything that is stored on this machine. */

import { readFile } from 'node:fs/promises';
import type { BuildRecord, Progress, Provenance } from '@rollcall/deploy';
import type { Checkout } from './checkout.ts';
import type { App, FileSource } from './file/app.ts';
import { compileApp } from './file/compile.ts';
import { invalidFile, type Problem } from './file/problems.ts';
import type { Project } from './file/project.ts';
import type { ConfigMount, DataMount } from './mounts/place.ts';
import { withSeccompProfiles } from './seccomp.ts';

/** The limit of Docker's own secrets and configs is 500 and 1000 KiB. */
const FILE_BYTES_MAX = 1024 * 1024;

/**
 * @param name overrides the project's name
 * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
 */
export async function readApp(
  project: Project,
  name: string | undefined,
  progress: Progress,
): Promise<{ app: App; document: unknown }> {
  const { document, warnings } = await project.read([], name);
  // The obsolete `version` key is harmless, unlike a variable that is not set.
  for (const warning of warnings.filter((each) => !/`version` is obsolete/.test(each)))
    progress.warn(warning);
  const { app, problems } = compileApp(document);
  if (!app) throw invalidFile(project.describe(problems));
  return { app: await withSeccompProfiles(app, project), document };
}

/** The contents of each service's secrets and configs. */
export type FileContents = ReadonlyMap<string, ReadonlyMap<string, Buffer>>;

/** @throws CliError `APP_FILE_INVALID` */
export async function readFileContents({ services }: App, project: Project): Promise<FileContents> {
  const problems: Problem[] = [];
  const all = new Map<string, Map<string, Buffer>>();
  for (const { service, files } of services) {
    const contents = new Map<string, Buffer>();
    for (const [name, source] of files) {
      const content = await readContent(source, project);
      if (typeof content !== 'string') contents.set(name, content);
      else
        problems.push({
          path: ['services', service, name.startsWith('/') ? 'configs' : 'secrets'],
          reason: content,
        });
    }
    all.set(service, contents);
  }
  project.reject(problems);
  return all;
}

/** @returns the reason as a string if there is no content */
async function readContent(source: FileSource, project: Project): Promise<Buffer | string> {
  if ('content' in source) return Buffer.from(source.content);
  if ('variable' in source) {
    const value = await project.variable(source.variable);
    return value === undefined
      ? `needs the variable ${source.variable}, which is not set`
      : Buffer.from(value);
  }
  try {
    const content = await readFile(source.file);
    return content.length <= FILE_BYTES_MAX
      ? content
      : `needs ${source.file}, which exceeds 1 MiB: copy it into the image`;
  } catch (error) {
    return `needs ${source.file}, which cannot be read (${(error as NodeJS.ErrnoException).code})`;
  }
}

/** An app with everything that was read on this machine. */
export interface LoadedApp {
  readonly app: App;
  readonly project: Project;
  readonly contents: FileContents;
  readonly configs: readonly ConfigMount[];
  /** The data that the engine's host does not have yet. */
  readonly missingData: readonly DataMount[];
  readonly checkout: Checkout | undefined;
  readonly provenance: Provenance;
  readonly builds: readonly BuildRecord[];
}
