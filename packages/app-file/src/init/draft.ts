import { isDeepStrictEqual } from 'node:util';
import { commentOut, hasOwnList, type Path, prependValue, readData, setValue } from './yaml-text.ts';

type Data = Readonly<Record<string, unknown>>;

/**
 * The text of a YAML file under edit. Each edit is also applied to the file's resolved data, where it cannot spread
 * through an anchor or hide an inherited key, so that the two can be compared.
 */
export class Draft {
  text: string;
  readonly changes: string[] = [];
  readonly warnings: string[] = [];
  #intended: unknown;
  readonly #disabled: Path[] = [];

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

  set(path: Path, value: string): void {
    if (isDeepStrictEqual(this.get(path), readData(value))) return;
    this.#edit(path, value, setValue(this.text, path, value));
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

  /** Comments a key out, if it has an effect. */
  disable(path: Path): void {
    const written = () => valueAt(readData(this.text), path);
    const hasEffect = () => [written() ?? []].flat().length > 0;
    this.#disabled.push(path);
    if (!hasEffect()) return;
    if (this.#accept(commentOut(this.text, path))) this.changes.push(`${path.join('.')} is commented out`);
    if (!hasEffect()) return;
    if (Array.isArray(written()) && this.#accept(setValue(this.text, path, '[]'))) {
      this.changes.push(`${path.join('.')}: []`);
    } else this.warnings.push(`Remove ${path.join('.')}, which Rollcall does not support.`);
  }

  /** Whether the text has all intended changes, and no others. */
  isAsIntended(): boolean {
    const comparable = (data: unknown) =>
      this.#disabled.reduce((rest, path) => withValue(rest, path, undefined), data);
    return isDeepStrictEqual(comparable(readData(this.text)), comparable(this.#intended));
  }

  #edit(path: Path, value: string, edited: string): void {
    this.#intended = withValue(this.#intended, path, readData(value));
    this.changes.push(`${path.join('.')}: ${value}`);
    this.#accept(edited);
  }

  /** Skips an edit that breaks the file, such as by removing an anchor in use. @returns whether the text changed */
  #accept(text: string): boolean {
    if (text === this.text || !isValid(text)) return false;
    this.text = text;
    return true;
  }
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
