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
