/** The definitions that Compose merges into one service. */
import { dirname, resolve } from 'node:path';
import { type Mapping, mappingAt } from './values.ts';

/** Compose rejects a cycle of `extends`, but this must end before it does. */
const EXTENDS_MAX = 20;

export interface WrittenFile {
  readonly path: string;
  readonly content: Mapping;
}

export interface Layer {
  /** The path of its file. */
  readonly path: string;
  readonly name: string;
  readonly definition: Mapping;
}

/**
 * Returns the services that one extends, followed by itself.
 *
 * @param fill fills in variables
 */
export async function serviceLayers(
  service: string,
  start: WrittenFile,
  read: (path: string) => Promise<WrittenFile>,
  fill: (text: string) => string | Promise<string>,
): Promise<Layer[]> {
  const layers: Layer[] = [];
  for (let [name, file] = [service, start]; layers.length <= EXTENDS_MAX; ) {
    const definition = mappingAt(mappingAt(file.content['services'])[name]);
    layers.unshift({ path: file.path, name, definition });
    const { extends: base } = definition;
    const { service: parent, file: other } = mappingAt(typeof base === 'string' ? { service: base } : base);
    if (typeof parent !== 'string') break;
    name = await fill(parent);
    if (typeof other === 'string') file = await read(resolve(dirname(file.path), await fill(other)));
  }
  return layers;
}

export const REMOTE_FILE = /:\/\/|^git@/;

/** A local project in `include`. All paths are absolute. */
export interface Included {
  readonly paths: readonly string[];
  readonly directory: string;
  /** These have the defaults for its variables. */
  readonly envFiles: readonly string[];
}

/** @param include the key's value, with its variables filled in */
export function includedProjects(include: unknown, parent: string): Included[] {
  const textsOf = (value: unknown) => [value ?? []].flat().map(String);
  return [include ?? []].flat().map((entry) => {
    const { path = entry, project_directory: base, env_file: envFiles } = mappingAt(entry);
    const local = textsOf(path).filter((each) => !REMOTE_FILE.test(each));
    const directory = resolve(parent, String(base ?? dirname(local[0] ?? '')));
    return {
      paths: local.map((each) => resolve(parent, each)),
      directory,
      envFiles: textsOf(envFiles ?? resolve(directory, '.env')).map((each) => resolve(parent, each)),
    };
  });
}
