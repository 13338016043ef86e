/** Reads an app from its Compose project, with everything that is stored on this machine. */

import { readFile } from 'node:fs/promises';
import {
  type AppRecord,
  type BuildRecord,
  CliError,
  jobVariables,
  NO_PORT,
  type Progress,
  type Provenance,
  serverName,
} from '@rollcall/deploy';
import type { App, FileSource } from '../file/app.ts';
import { compileApp } from '../file/compile.ts';
import { EXTENSION, extensionOf, runsAsNodes } from '../file/extension.ts';
import type { Problem } from '../file/problems.ts';
import type { Project } from '../file/project.ts';
import { mappingAt } from '../file/values.ts';
import { parseWritten } from '../file/yaml.ts';
import { type DataMount, placeMounts } from '../mounts/place.ts';
import type { ConfigMount } from '../mounts/sources.ts';
import type { Checkout } from '../source/checkout.ts';
import { portConflicts } from '../specs/balancers.ts';
import { withSeccompProfiles } from '../specs/seccomp.ts';
import { completeSpec } from '../specs/service-spec.ts';

/** The limit of Docker's own secrets and configs is 500 and 1000 KiB. */
const FILE_BYTES_MAX = 1024 * 1024;

interface ReadApp {
  readonly app: App;
  /** The output of `docker compose config`. */
  readonly document: unknown;
  readonly contents: FileContents;
}

/**
 * @param name overrides the project's name
 * @param adapt changes the output of `docker compose config`
 * @throws CliError `APP_FILE_INVALID`, `COMPOSE_FAILED`
 */
export async function readApp(
  project: Project,
  name: string | undefined,
  progress: Pick<Progress, 'warn'>,
  adapt = (document: unknown) => document,
): Promise<ReadApp> {
  const { document: resolved, warnings } = await readDocument(project, name);
  const document = adapt(resolved);
  // The obsolete `version` key is harmless, unlike a variable that is not set.
  for (const warning of warnings.filter((each) => !/`version` is obsolete/.test(each)))
    progress.warn(warning);
  const { problems, ...read } = await compileWithFiles(document, project);
  if (problems.length > 0) project.reject([...problems, ...(await allProblems(document, project))]);
  for (const line of project.describe([...unpublishedPorts(document), ...ambiguousSchedules(read.app)]))
    progress.warn(line);
  return read;
}

/** Includes the problems that a deploy otherwise finds once it has the engine and the images. */
export async function allProblems(document: unknown, project: Project): Promise<Problem[]> {
  const { app, problems } = await compileWithFiles(document, project);
  const placed = await placeMounts(app, document, project, serverName(app.cluster.host) !== undefined);
  const inputs = {
    image: { name: '', config: undefined },
    before: undefined,
    secrets: {},
    directory: project.directory,
  };
  return [
    ...problems,
    ...placed.problems,
    ...app.services.flatMap((each) => completeSpec(each, inputs).problems),
  ];
}

async function compileWithFiles(
  document: unknown,
  project: Project,
): Promise<ReadApp & { problems: Problem[] }> {
  const { partial, problems } = compileApp(document);
  const [profiles, files] = await Promise.all([
    withSeccompProfiles(partial, project),
    readFileContents(partial, project),
  ]);
  return {
    app: profiles.app,
    document,
    contents: files.contents,
    problems: [...problems, ...portConflicts(partial), ...profiles.problems, ...files.problems],
  };
}

/** Compose stops at the first required variable that is missing, so the error gets the names of all. */
export async function readDocument(project: Project, name?: string): ReturnType<Project['read']> {
  if (project.unreadable) throw project.unreadable;
  try {
    return await project.read([], name);
  } catch (error) {
    if (!(error instanceof CliError && error.advice.some((line) => line.includes('required variable'))))
      throw error;
    const written = JSON.stringify(project.files.map(({ text }) => parseWritten(text)));
    const probes = [...written.matchAll(/(?<!\$)\$\{(\w+)(:?)\?/g)].map(([, key, colon]) => [
      key,
      `\${${key}${colon}+set}`,
    ]);
    const values = await project.interpolate(Object.fromEntries(probes)).catch(() => ({}));
    const missing = Object.keys(values).filter((key) => !values[key]);
    if (missing.length < 2) throw error;
    const advice = [...error.adviceText, `Set these variables: ${missing.join(', ')}.`];
    throw new CliError(error.code, error.message, { advice, cause: error });
  }
}

function unpublishedPorts(document: unknown): Problem[] {
  const reason = `is not published for nodes. Set ${EXTENSION}.route, or route: "" if only other services call it.`;
  return Object.entries(mappingAt(mappingAt(document)['services'])).flatMap(([name, service]) => {
    const { route, port } = mappingAt(extensionOf(service));
    const isLost =
      runsAsNodes(service) && mappingAt(service)['ports'] && route === undefined && port !== NO_PORT;
    return isLost ? [{ path: ['services', name, 'ports'], reason }] : [];
  });
}

/** The contents of each service's secrets and configs. */
type FileContents = ReadonlyMap<string, ReadonlyMap<string, Buffer>>;

async function readFileContents(
  { services }: App,
  project: Project,
): Promise<{ contents: FileContents; problems: Problem[] }> {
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
  return { contents: all, problems };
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
  readonly credentials?: AppRecord['credentials'];
}

/** cron takes a day field that starts with a star for unrestricted, and then requires both fields to match. */
function ambiguousSchedules({ cluster, services }: App): Problem[] {
  const schedules = [
    { at: ['x-rollcall', 'backup'], cron: cluster.backup?.schedule },
    ...services.map(({ service, spec }) => ({
      at: ['services', service, 'x-rollcall'],
      cron: spec.env[jobVariables.schedule.name],
    })),
  ];
  return schedules.flatMap(({ at, cron = '' }) => {
    const [day = '*', , weekday = '*'] = cron.split(' ').slice(-3);
    const fields = [day, weekday];
    if (fields.some((each) => /^([*?]$|\+)/.test(each)) || !fields.some((each) => each.startsWith('*')))
      return [];
    const reason = `runs when either the day (${day}) or the weekday (${weekday}) matches, whereas cron requires both. For that, write the weekday as +${weekday}`;
    return [{ path: [...at, 'schedule'], reason }];
  });
}
