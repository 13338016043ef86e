/** `x-rollcall.env-file`, and the places where it replaces `.env`. */

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { CliError } from '@rollcall/deploy';
import { readablePath } from '../source/encrypted-file.ts';
import { type ComposeFile, readComposeFile } from '../source/find-files.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { type Included, includedProjects, serviceLayers, type WrittenFile } from './layers.ts';
import { type Mapping, mappingAt } from './values.ts';
import { OVERRIDE, parseWritten, RESET } from './yaml.ts';

export const ENV_FILE_KEY = 'env-file';

/** Maps files to those that replace them, by absolute path. */
export type Substitutes = ReadonlyMap<string, string>;

export const valueAt = (parent: unknown, wanted: string) =>
  Object.entries(mappingAt(parent)).find(([key]) => key.toLowerCase() === wanted)?.[1];

/**
 * Compose needs the file before it can read any key, so this reads it as it is written.
 *
 * @returns an absolute path
 */
export function namedEnvFile(files: readonly ComposeFile[], section?: 'preview'): string | undefined {
  const written = files.map(({ text }) => {
    const top = extensionOf(parseWritten(text));
    const value = valueAt(section ? valueAt(top, section) : top, ENV_FILE_KEY);
    return value === undefined && OVERRIDE in mappingAt(top) ? null : value;
  });
  const path = String(written.findLast((value) => value !== undefined) ?? '').trim();
  return path ? resolve(dirname(files[0]?.path ?? ''), path) : undefined;
}

/** Includes those that a later Compose file overrides. */
export function allNamedEnvFiles(files: readonly ComposeFile[]): string[] {
  return files.flatMap((_, index) => namedEnvFile(files.slice(0, index + 1)) ?? []);
}

/** Like `readablePath`, for the result of `namedEnvFile`. */
export async function openNamedEnvFile(path: string): Promise<string> {
  if (existsSync(path)) return await readablePath(path);
  throw new CliError('FILE_UNFIT', `the ${ENV_FILE_KEY} of ${EXTENSION} does not exist: ${path}`, {
    advice: 'It must be one path, relative to the first Compose file, without variables.',
  });
}

interface ServiceEnvFile {
  readonly service: string;
  readonly file: string;
  readonly directory: string;
  /** The keys of the long syntax. */
  readonly options: Mapping;
  /** A later `!override` or `!reset` has removed it. */
  isDropped?: true;
}

interface WrittenProject {
  readonly files: readonly ComposeFile[];
  readonly directory: string;
  interpolate(value: { text: string }): Promise<{ text: string }>;
}

/** The files as they are written, with those that they include or extend, each `env_file` in them, and the names in each service's `environment`. */
export async function readWritten(project: WrittenProject) {
  const documents: Mapping[] = [];
  const parse = ({ path, text }: ComposeFile) => {
    const content = mappingAt(parseWritten(text));
    documents.push(content);
    return { path, content };
  };
  const read = async (path: string) => parse(await readComposeFile(path));
  const envFiles: ServiceEnvFile[] = [];
  const drop = (service: string) => {
    for (const each of envFiles) if (each.service === service) each.isDropped = true;
  };
  const environments = new Map<string, string[]>();
  const included: Included[] = [];
  const files = await withIncluded(project.files.map(parse), project.directory);
  for (const file of files) {
    for (const [service, own] of Object.entries(mappingAt(file.content['services']))) {
      if (own === null || OVERRIDE in mappingAt(own)) {
        drop(service);
        environments.delete(service);
      }
      for (const { path, definition } of await serviceLayers(service, file, read, (text) =>
        fill(text, project),
      )) {
        const directory = path === file.path ? file.directory : dirname(path);
        const { env_file: written, environment } = definition;
        environments.set(service, mergedNames(environments.get(service) ?? [], environment));
        if (written === null || OVERRIDE in mappingAt(written)) drop(service);
        for (const each of [mappingAt(written)[OVERRIDE] ?? written ?? []].flat())
          envFiles.push({
            service,
            file: String(mappingAt(each)['path'] ?? each),
            directory,
            options: mappingAt(each),
          });
      }
    }
  }
  return { documents, envFiles, environments, included };

  async function withIncluded(
    parents: readonly WrittenFile[],
    directory: string,
  ): Promise<(WrittenFile & { directory: string })[]> {
    const all = [];
    for (const parent of parents) {
      // A path with a variable may depend on an included project's own env file.
      const entries = [parent.content['include'] ?? []]
        .flat()
        .filter((entry) => !JSON.stringify(entry).includes('$'));
      for (const each of includedProjects(entries, directory)) {
        const unread = each.paths.filter((path) => !included.some(({ paths }) => paths.includes(path)));
        included.push(each);
        all.push(...(await withIncluded(await Promise.all(unread.map(read)), each.directory)));
      }
      all.push({ ...parent, directory });
    }
    return all;
  }
}

function mergedNames(earlier: readonly string[], environment: unknown): string[] {
  if (Array.isArray(environment))
    return [...earlier, ...environment.map((each) => String(each).replace(/=.*/s, ''))];
  const later = mappingAt(environment);
  const kept = environment === null || OVERRIDE in later ? [] : earlier;
  return [...kept, ...Object.keys(later)].filter((name) => !(RESET in mappingAt(later[name])));
}

async function fill(text: string, project: WrittenProject): Promise<string> {
  return text.includes('$') ? (await project.interpolate({ text })).text : text;
}

/** A Compose file that applies the substitutes to each `env_file`, secret and config. */
export async function substitutingFile(project: WrittenProject, substitutes: Substitutes): Promise<string> {
  const { documents, envFiles } = await readWritten(project);
  const lists = new Map<string, Mapping[]>();
  for (const { service, file, directory, options } of envFiles.filter(({ isDropped }) => !isDropped)) {
    const written = await fill(file, project);
    const path = written.startsWith('~') ? written : resolve(directory, written);
    lists.set(service, [...(lists.get(service) ?? []), { ...options, path: substitutes.get(path) ?? path }]);
  }
  // An included project may build its paths from variables that only it has, so a list without a substitute stays.
  const replacing = [...lists].filter(([, list]) =>
    list.some(({ path }) => [...substitutes.values()].includes(String(path))),
  );
  const merged = (section: string) =>
    Object.assign({}, ...project.files.map((_, index) => documents[index]?.[section]));
  return (
    envFileOverrides(new Map(replacing)) +
    fileOverrides({ secrets: merged('secrets'), configs: merged('configs') }, substitutes, project.directory)
  );
}

export function envFileOverrides(byService: ReadonlyMap<string, readonly unknown[]>): string {
  const entries = [...byService].map(
    ([service, list]) => `${literal(service)}: { env_file: !override ${literal(list)} }`,
  );
  return `services: { ${entries.join(', ')} }\n`;
}

export function fileOverrides(document: unknown, substitutes: Substitutes, directory: string): string {
  const sections = ['secrets', 'configs'].map((section) => {
    const entries = filesIn(document, section).flatMap(({ key, file }) => {
      const substitute = substitutes.get(resolve(directory, file));
      return substitute ? [[key, { file: substitute }]] : [];
    });
    return `${section}: ${literal(Object.fromEntries(entries))}\n`;
  });
  return sections.join('');
}

export function filesIn(document: unknown, section: string): { key: string; file: string }[] {
  return Object.entries(mappingAt(mappingAt(document)[section])).flatMap(([key, definition]) => {
    const { file } = mappingAt(definition);
    return typeof file === 'string' ? [{ key, file }] : [];
  });
}

/** YAML that Compose does not interpolate. */
function literal(value: unknown): string {
  return JSON.stringify(value).replaceAll('$', '$$$$');
}
