/**
 * Merges the `x-rollcall` mappings of override files and `extends`. Compose cannot be left to do that: version 2.26
 * replaces a whole mapping, which would drop a service's guards, and later versions append lists, which would run two
 * `before-deploy` commands as one.
 */
import { type ComposeFile, readComposeFile } from '../source/find-files.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { serviceLayers } from './layers.ts';
import { isMapping, type Mapping, mappingAt } from './values.ts';
import { OVERRIDE, parseWritten } from './yaml.ts';

/** Mappings as they are written, before interpolation. */
export interface Extensions {
  readonly top?: Mapping;
  readonly services: Readonly<Record<string, Mapping>>;
}

/**
 * Returns the merged mappings, but only those that come from more than one place.
 *
 * @param fill fills in the variables in an `extends`
 */
export async function mergedExtensions(
  files: readonly ComposeFile[],
  fill = async (text: string) => text,
): Promise<Extensions> {
  const parse = ({ path, text }: ComposeFile) => ({ path, content: mappingAt(parseWritten(text)) });
  const read = async (path: string) => parse(await readComposeFile(path));
  const documents = files.map(parse);
  const top = mergeLayers(documents.map(({ content }) => extensionOf(content)));
  const services: Record<string, Mapping> = {};
  for (const name of new Set(
    documents.flatMap(({ content }) => Object.keys(mappingAt(content['services']))),
  )) {
    let layers: unknown[] = [];
    for (const { path, content } of documents) {
      const isOverride = OVERRIDE in mappingAt(mappingAt(content['services'])[name]);
      const own = await serviceLayers(name, { path, content }, read, fill);
      layers = [...(isOverride ? [] : layers), ...own.map(({ definition }) => extensionOf(definition))];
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
