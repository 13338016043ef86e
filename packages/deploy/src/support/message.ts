/**
 * Text that suggests commands. Only the output layer knows how the user runs this program and which options select
 * the cluster, so a command remains data until it is printed. Strings, such as an app's log lines, are never changed.
 */
export type Text = string | Message;

/** `words` is what follows the program's name. */
type Part = string | { readonly words: string };

export class Message {
  readonly parts: readonly Part[];

  constructor(parts: readonly Part[]) {
    this.parts = parts;
  }

  toString(): string {
    return renderText(this, (words) => `rollcall ${words}`);
  }

  toJSON(): string {
    return this.toString();
  }
}

/** A command for a line of its own: `commandLine('ps')` stands for `rollcall ps`. */
export function commandLine(words: string): Text {
  return new Message([{ words }]);
}

/** A command in backticks, for use in a sentence. */
export function suggest(words: string): Text {
  return msg`\`${commandLine(words)}\``;
}

/** A template literal that preserves the commands in its values. */
export function msg(strings: TemplateStringsArray, ...values: readonly (Text | number)[]): Text {
  const texts = values.map((value) => (typeof value === 'number' ? String(value) : value));
  return joinText(strings.flatMap((string, index) => [string, texts[index] ?? '']));
}

/** Joins texts. The result is a string unless it suggests a command. */
export function joinText(texts: readonly Text[], separator = ''): Text {
  const parts = texts
    .flatMap((text) => [separator, ...partsOf(text)])
    .slice(1)
    .filter((part) => part !== '');
  return parts.every((part) => typeof part === 'string') ? parts.join('') : new Message(parts);
}

/** @param complete returns the whole command line, given the words after the program's name */
export function renderText(text: Text, complete: (words: string) => string): string {
  return partsOf(text)
    .map((part) => (typeof part === 'string' ? part : complete(part.words)))
    .join('');
}

function partsOf(text: Text): readonly Part[] {
  return typeof text === 'string' ? [text] : text.parts;
}

/** `1 node`, `3 nodes`. */
export function counted(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}

/** The number of items that a list within one line shows. */
export const INLINE_ITEMS_MAX = 5;

/** Joins the first items with commas, and counts the rest: `a, b, c, d, e and 12 more`. */
export function abbreviate(items: readonly string[]): string {
  const shown = items.slice(0, INLINE_ITEMS_MAX).join(', ');
  return items.length > INLINE_ITEMS_MAX ? `${shown} and ${items.length - INLINE_ITEMS_MAX} more` : shown;
}
