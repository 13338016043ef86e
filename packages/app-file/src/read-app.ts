/** Reads an app from its Compose project, with everything that is stored on this machine. */

import { withSeccompProfiles } from './seccomp.ts';
import { readFile } from 'node:fs/promises';
import { posix, win32 } from 'node:path';
import { type BuildRecord, type Progress, type Provenance, volumeSource } from '@rollcall/deploy';
import * as v from 'valibot';
import type { Checkout } from './checkout.ts';
import type { App, AppService, FileSource } from './file/app.ts';
import { compileApp } from './file/compile.ts';
import { EXTENSION } from './file/extension.ts';
import { invalidFile, type Problem } from './file/problems.ts';
import type { Project } from './file/project.ts';

/** The limit of Docker's own secrets and configs is 500 and 1000 KiB. */
const FILE_BYTES_MAX = 1024 * 1024;

/**
 * @param name overrides the project's name
 * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
 */
export async function readApp(project: Project, name: string | undefined, progress: Progress): Promise<App> {
  const { document, warnings } = await project.read([], name);
  // The obsolete `version` key is harmless, unlike a variable that is not set.
  for (const warning of warnings.filter((each) => !/`version` is obsolete/.test(each)))
    progress.warn(warning);
  const { app, problems } = compileApp(document);
  if (!app) throw invalidFile(project.describe(problems));
  return await withSeccompProfiles(app, project);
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

const writtenMounts = v.object({
  services: v.record(
    v.string(),
    v.object({
      volumes: v.nullish(v.array(v.object({ type: v.string(), source: v.optional(v.string(), '') })), []),
    }),
  ),
});

/**
 * Rejects bind mounts of this machine's files for a remote engine, which would mount empty directories instead.
 *
 * @throws CliError `APP_FILE_INVALID`
 */
export async function rejectLocalMounts(app: App, project: Project): Promise<void> {
  project.reject(await localMountProblems(app, project));
}

export async function localMountProblems(app: App, project: Project): Promise<Problem[]> {
  const isRelative = (source: string) =>
    /^[.~]/.test(source) || (!posix.isAbsolute(source) && win32.isAbsolute(source));
  const reason = (source: string) =>
    `mounts ${source}, which is on this machine and not on the server. Copy it into the image, ` +
    'or use configs, a named volume or an absolute path on the server';
  const problems = (app.cluster['balancer-volume'] ?? [])
    .flatMap((volume) => volumeSource(volume) ?? [])
    .filter(isRelative)
    .map((source): Problem => ({ path: [EXTENSION, 'balancer-volume'], reason: reason(source) }));
  if (app.services.some(hasBindMount)) {
    const { document } = await project.read(['--no-path-resolution'], app.name);
    for (const [service, { volumes }] of Object.entries(v.parse(writtenMounts, document).services)) {
      const local = volumes.filter(({ type, source }) => type === 'bind' && !posix.isAbsolute(source));
      problems.push(
        ...local.map(({ source }) => ({ path: ['services', service, 'volumes'], reason: reason(source) })),
      );
    }
  }
  return problems;
}

function hasBindMount({ spec }: AppService): boolean {
  return Object.values(spec.volumes ?? {}).some((volume) => /[\\/]/.test(volumeSource(volume) ?? ''));
}

/** An app with everything that was read on this machine. */
export interface LoadedApp {
  readonly app: App;
  readonly project: Project;
  readonly contents: FileContents;
  readonly checkout: Checkout | undefined;
  readonly provenance: Provenance;
  readonly builds: readonly BuildRecord[];
}
