/**
 * Merges the `x-rollcall` mappings of override files and `extends`. Compose cannot be left to do that: version 2.26
 * replaces a whole mapping, which would drop a service's guards, and later versions append lists, which would run two
 * `before-deploy` commands as one.
 */
import { dirname, resolve } from 'node:path';
import { type ComposeFile, readComposeFile } from '../find-files.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { isMapping, type Mapping, mappingAt } from './values.ts';
import { OVERRIDE, parseWritten } from './yaml.ts';

/** Compose rejects a cycle of `extends`, but this must end before it does. */
const EXTENDS_MAX = 20;

/** Mappings as they are written, before interpolation. */
export interface Extensions {
  readonly top?: Mapping;
  readonly services: Readonly<Record<string, Mapping>>;
}

/** Returns the merged mappings, but only those that come from more than one place. */
export async function mergedExtensions(files: readonly ComposeFile[]): Promise<Extensions> {
  const documents = files.map(({ path, text }) => ({ path, content: mappingAt(parseWritten(text)) }));
  const top = mergeLayers(documents.map(({ content }) => extensionOf(content)));
  const services: Record<string, Mapping> = {};
  for (const name of new Set(
    documents.flatMap(({ content }) => Object.keys(mappingAt(content['services']))),
  )) {
    let layers: unknown[] = [];
    for (const { path, content } of documents) {
      const isOverride = OVERRIDE in mappingAt(mappingAt(content['services'])[name]);
      layers = [...(isOverride ? [] : layers), ...(await serviceLayers(name, content, path, EXTENDS_MAX))];
    }
    const merged = mergeLayers(layers);
    if (merged) services[name] = merged;
  }
  return { ...(top && { top }), services };
}

/** Replaces the mappings in Compose's output. A service or a mapping that Compose has dropped stays dropped. */
export function withExtensions(document: unknown, { top, services }: Extensions): unknown {
  const replaced = (parent: unknown, extension: Mapping | undefined) => {
    if (!extension || extensionOf(parent) === undefined) return parent;
    const others = Object.entries(mappingAt(parent)).filter(([key]) => key.toLowerCase() !== EXTENSION);
    return { ...Object.fromEntries(others), [EXTENSION]: extension };
  };
  const all = Object.entries(mappingAt(mappingAt(document)['services'])).map(([name, service]) => [
    name,
    replaced(service, Object.hasOwn(services, name) ? services[name] : undefined),
  ]);
  return { ...mappingAt(replaced(document, top)), services: Object.fromEntries(all) };
}

/** The `x-rollcall` of the services that one extends, followed by its own. */
async function serviceLayers(
  name: string,
  content: Mapping,
  path: string,
  depth: number,
): Promise<unknown[]> {
  const service = mappingAt(mappingAt(content['services'])[name]);
  const { extends: base } = service;
  const { service: parent, file } =
    typeof base === 'string' ? { service: base, file: undefined } : mappingAt(base);
  if (typeof parent !== 'string' || depth === 0) return [extensionOf(service)];
  const other = typeof file === 'string' ? await readComposeFile(resolve(dirname(path), file)) : undefined;
  const inherited = await serviceLayers(
    parent,
    other ? mappingAt(parseWritten(other.text)) : content,
    other?.path ?? path,
    depth - 1,
  );
  return [...inherited, extensionOf(service)];
}

function mergeLayers(layers: readonly unknown[]): Mapping | undefined {
  const present = layers.filter((layer) => layer !== undefined);
  // Anything but a mapping is left for the schema to reject.
  if (present.length < 2 || !present.every((layer) => layer === null || isMapping(layer))) return undefined;
  return present.map(mappingAt).reduce(merge, {});
}

/** Mappings are merged key by key. Any other value replaces the earlier one, and null removes it. */
function merge(earlier: Mapping, later: Mapping): Mapping {
  const merged = new Map(OVERRIDE in later ? [] : Object.entries(earlier));
  for (const [key, value] of Object.entries(later)) {
    if (value === null || key === OVERRIDE) merged.delete(key);
    else merged.set(key, isMapping(value) ? merge(mappingAt(merged.get(key)), value) : value);
  }
  return Object.fromEntries(merged);
}
