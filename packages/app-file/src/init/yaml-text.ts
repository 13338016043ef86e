/**
 * Edits YAML in place. Serializing a parsed document would also change indentation, quotes and line breaks, so only the
 * affected lines are written.
 */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Pair,
  type ParsedNode,
  parse,
  parseDocument,
  type YAMLMap,
} from 'yaml';

type MapNode = YAMLMap.Parsed;
type Entry = MapNode['items'][number];

/** A key path, such as `['services', 'web', 'ports']`. In a list, the key is an index. */
export type Path = readonly string[];

/** Compose's own tags, such as !reset, would cause warnings. */
const OPTIONS = { merge: true, logLevel: 'error' } as const;
const MERGE_TAG = /!(override|reset)/;

/**
 * Returns the data, with aliases and merge keys resolved.
 *
 * @throws Error if the text is not one valid YAML document
 */
export function readData(text: string): unknown {
  return parse(text, { ...OPTIONS, maxAliasCount: 100_000 });
}

/** Returns a string as a YAML scalar that is valid in both block and flow style. */
export function scalarText(value: string): string {
  const isPlain = /^[\w/]([\w./:@-]*[\w/])?$/.test(value) && parse(value, { version: '1.1' }) === value;
  return isPlain ? value : JSON.stringify(value);
}

/**
 * Sets a key, and creates the maps that lead to it. A new key is added at the end of its map.
 *
 * @param value YAML on one line
 */
export function setValue(text: string, path: Path, value: string): string {
  const { map, entry, rest } = descend(text, path);
  if (!entry) return addEntry(text, map, rest, value);
  const [, keyEnd] = entry.key.range;
  const [start, end] = entry.value?.range ?? [keyEnd, keyEnd];
  const written = text.slice(start, end).trimEnd();
  const replace = (by: string) =>
    written === ''
      ? splice(text, keyEnd, text.indexOf(':', keyEnd) + 1, `: ${by}`)
      : splice(text, start, start + written.length, by);
  if (rest.length === 0) return replace(value);
  // An alias is merged into a new map, so that the anchored one stays as it is.
  const inherited = isAlias(entry.value) ? `<<: ${written} , ` : '';
  return replace(`{ ${inherited}${flowEntry(rest, value)} }`);
}

/** Whether a list is written at this path, rather than inherited or an alias. */
export function hasOwnList(text: string, path: Path): boolean {
  const { entry, rest } = descend(text, path);
  return rest.length === 0 && isSeq(entry?.value);
}

/** Adds a key to the top-level map, before its first key. */
export function prependValue(text: string, key: string, value: string): string {
  const { map } = descend(text, []);
  if (map.flow) return setValue(text, [key], value);
  const [start] = map.range;
  return splice(text, start, start, `${key}: ${value}${lineEnding(text)}${indentAt(text, start)}`);
}

/** Returns `!override` or `!reset` if the value at a path has that tag. */
export function tagAt(text: string, path: Path): string | undefined {
  if (!MERGE_TAG.test(text)) return undefined;
  const { entry, rest } = descend(text, path);
  return rest.length === 0 ? MERGE_TAG.exec(entry?.value?.tag ?? '')?.[0] : undefined;
}

/** Follows a path through the maps that are written out. `rest` is the part after `entry`, or else within `map`. */
function descend(text: string, path: Path): { map: MapNode; entry?: Entry; rest: Path } {
  let map = parseDocument(text, OPTIONS).contents as MapNode;
  for (let depth = 0; depth < path.length; depth += 1) {
    let entry = map.items.find(({ key }) => isScalar(key) && String(key.value) === path[depth]);
    if (!entry) return { map, rest: path.slice(depth) };
    const item = isSeq(entry.value) && entry.value.items[Number(path[depth + 1])];
    if (item) [entry, depth] = [new Pair(entry.key, item as ParsedNode), depth + 1];
    if (depth === path.length - 1 || !isMap(entry.value)) return { map, entry, rest: path.slice(depth + 1) };
    map = entry.value as MapNode;
  }
  return { map, rest: [] };
}

function addEntry(text: string, map: MapNode, path: Path, value: string): string {
  const last = map.items.at(-1);
  if (!last) return splice(text, map.range[0] + 1, map.range[0] + 1, ` ${flowEntry(path, value)} `);
  if (map.flow) {
    const [, end] = (last.value ?? last.key).range;
    return splice(text, end, end, `, ${flowEntry(path, value)}`);
  }
  const [indent, step] = [indentAt(text, last.key.range[0]), indentStep(text)];
  const lines = path.map((key, depth) => `${lineEnding(text)}${indent}${step.repeat(depth)}${key}:`);
  const end = endOfEntry(text, last);
  return splice(text, end, end, `${lines.join('')} ${value}`);
}

function flowEntry([key, ...rest]: Path, value: string): string {
  return `${key}: ${rest.length > 0 ? `{ ${flowEntry(rest, value)} }` : value}`;
}

/** The offset of the line ending after an entry's last value. Comments below it may belong to the next entry. */
function endOfEntry(text: string, { key, value }: Entry): number {
  const end = text.slice(0, Math.max(key.range[1], endOfContent(value))).trimEnd().length;
  return end + text.slice(end).search(/\r?\n|$/);
}

function endOfContent(node: ParsedNode | null): number {
  if (!node) return 0;
  const last = 'items' in node && !node.flow ? node.items.at(-1) : undefined;
  if (last === undefined) return node.range[1];
  return 'key' in last ? Math.max(last.key.range[1], endOfContent(last.value)) : endOfContent(last);
}

/** The dash of a list item counts as indentation. */
function indentAt(text: string, offset: number): string {
  const [indent = ''] = /^ *(- +)?/.exec(text.slice(text.lastIndexOf('\n', offset) + 1)) ?? [];
  return ' '.repeat(indent.length);
}

function indentStep(text: string): string {
  return /^services:.*\r?\n(?:\s*#.*\r?\n|\s*\n)*( +)/m.exec(text)?.[1] ?? '  ';
}

function lineEnding(text: string): string {
  return /\r?\n/.exec(text)?.[0] ?? '\n';
}

function splice(text: string, start: number, end: number, by: string): string {
  return text.slice(0, start) + by + text.slice(end);
}
