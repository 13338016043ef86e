import { isDeepStrictEqual } from 'node:util';
import { EXTENSION } from '../file/extension.ts';
import { isMapping, mappingAt } from '../file/values.ts';
import { hasOwnList, type Path, prependValue, readData, setValue } from './yaml-text.ts';

type Data = Readonly<Record<string, unknown>>;

/**
 * The text of a YAML file under edit. Each edit is also applied to the file's resolved data, where it cannot spread
 * through an anchor or hide an inherited key, and where the two differ, the intended value is written out.
 */
export class Draft {
  text: string;
  readonly changes: string[] = [];
  readonly warnings: string[] = [];
  #intended: unknown;

  constructor(text: string) {
    this.text = text;
    this.#intended = readData(text);
  }

  /** Returns the intended value of a key. */
  get(path: Path): unknown {
    return valueAt(this.#intended, path);
  }

  prepend(key: string, value: string): void {
    this.#edit([key], value, prependValue(this.text, key, value));
  }

  /** @param reason is shown with the change */
  set(path: Path, value: string, reason?: string): void {
    if (isDeepStrictEqual(this.get(path), readData(value))) return;
    this.#edit(path, value, setValue(this.text, path, value), reason);
  }

  /**
   * Sets a string within a list. A list that is inherited or an alias is written out.
   *
   * @param change describes it to the user
   */
  setInList(list: Path, within: Path, value: string, change: string): void {
    const path = [...list, ...within];
    this.#intended = withValue(this.#intended, path, value);
    this.changes.push(`${list.join('.')}: ${change}`);
    // The same edit may have been made at the anchor.
    if (valueAt(readData(this.text), path) === value) return;
    const edited = hasOwnList(this.text, list) ? path : list;
    this.#accept(setValue(this.text, edited, JSON.stringify(this.get(edited))));
  }

  /** Whether the text has all intended changes, and no others. */
  isAsIntended(): boolean {
    return this.#deviation() === undefined;
  }

  #edit(path: Path, value: string, edited: string, reason?: string): void {
    this.#intended = withValue(this.#intended, path, readData(value));
    const key = path.map((each) => (/[./]/.test(String(each)) ? JSON.stringify(each) : each)).join('.');
    this.changes.push(`${key}: ${value}${reason ? ` (${reason})` : ''}`);
    this.#accept(edited);
  }

  /** Skips an edit that breaks the file, such as by removing an anchor in use. */
  #accept(text: string): void {
    if (isValid(text)) this.text = text;
  }

  /** Restores the values that the edits have changed through an anchor, or hidden from a merge key. */
  settle(): void {
    const tried = new Set<string>();
    for (let path = this.#deviation(); path && !tried.has(path.join()); path = this.#deviation()) {
      tried.add(path.join());
      const value = this.get(path);
      if (value !== undefined) this.#accept(setValue(this.text, path, JSON.stringify(value)));
      else if (path.at(-1) === EXTENSION) this.set([...path, 'plain'], 'true');
      else this.#accept(setValue(this.text, path.slice(0, -1), JSON.stringify(this.get(path.slice(0, -1)))));
    }
  }

  #deviation(): Path | undefined {
    // Other `x-` keys at the top are only templates for anchors.
    const relevant = (data: unknown) =>
      Object.fromEntries(
        Object.entries(mappingAt(data)).filter(([key]) => key === EXTENSION || !key.startsWith('x-')),
      );
    return difference(relevant(readData(this.text)), relevant(this.#intended));
  }
}

/** The path of the first value that differs. */
function difference(one: unknown, other: unknown): Path | undefined {
  if (!isMapping(one) || !isMapping(other)) return isDeepStrictEqual(one, other) ? undefined : [];
  for (const key of Object.keys({ ...one, ...other })) {
    const rest = difference(one[key], other[key]);
    if (rest) return [key, ...rest];
  }
  return undefined;
}

function valueAt(data: unknown, path: Path): unknown {
  return path.reduce((parent, key) => (parent as Data | undefined)?.[key], data);
}

/** Copies the maps and lists on the path, because aliases resolve to shared objects. */
function withValue(data: unknown, [key, ...rest]: Path, value: unknown): unknown {
  if (key === undefined) return value;
  const changed = { [key]: withValue(valueAt(data, [key]), rest, value) };
  return Object.assign(Array.isArray(data) ? [...data] : { ...(data as Data) }, changed);
}

function isValid(text: string): boolean {
  try {
    readData(text);
    return true;
  } catch {
    return false;
  }
}
