/** Edits an env file without changing its other lines: https://docs.docker.com/reference/compose-file/services/#env_file-format */
import { CliError } from '@rollcall/deploy';

const BYTES_MAX = 1024 * 1024;
export const VARIABLE_NAME = /^[A-Za-z_][\w.-]*$/;

const QUOTED = String.raw`(?:"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*')(?=[ \t]*[#\n])`;
const DEFINITION = String.raw`(?:export[ \t]+)?([\w.-]+)[ \t]*(?:[=:][ \t]*(?![ \t])(${QUOTED}|(?!["'])[^\n]*)[^\n]*)?`;
const ENTRY = new RegExp(String.raw`[ \t]*(?:#[^\n]*|${DEFINITION})?\n`, 'gsy');

export interface Entry {
  /** Undefined for a comment or an empty line. */
  readonly name: string | undefined;
  readonly text: string;
  /** As it is written, with its quotes. Without quotes, it includes any comment. */
  readonly value?: string | undefined;
}

/** @returns the entries up to the first line with invalid syntax, and the text from there */
export function splitEntries(given: string): { entries: Entry[]; rest: string } {
  const whole = given === '' || given.endsWith('\n') ? given : `${given}\n`;
  const entries = [...whole.matchAll(ENTRY)].map(([text, name, value]) => ({ name, text, value }));
  return { entries, rest: whole.slice(entries.reduce((length, { text }) => length + text.length, 0)) };
}

/** Quotes a value, so that Compose reads it as it is. */
export function literalValue(value: string): string {
  const escaped = value.replace(/[\\"$]/g, '\\$&').replaceAll('\r', '\\r');
  return /['\\\r]/.test(value) ? `"${escaped}"` : `'${value}'`;
}

export class EnvEntries {
  readonly #entries: readonly Entry[];

  /**
   * Compose would quote an invalid line in its error, so this rejects it first.
   *
   * @param given with LF line endings
   * @throws CliError `FILE_UNFIT`
   */
  static parse(given: string, file: string): EnvEntries {
    if (Buffer.byteLength(given) > BYTES_MAX) throw new CliError('FILE_UNFIT', `${file} exceeds 1 MiB`);
    const { entries, rest } = splitEntries(given);
    const invalid = entries.findIndex(
      ({ text, value = '' }) => text.includes('\0') || hasInvalidReference(value),
    );
    const valid = new EnvEntries(invalid < 0 ? entries : entries.slice(0, invalid));
    if (invalid < 0 && rest === '') return valid;
    throw new CliError(
      'FILE_UNFIT',
      `${file}: line ${valid.text.split('\n').length} is not a valid NAME=VALUE`,
      {
        advice:
          'Close every quote. Put a value with a literal $ in single quotes, and a reference in braces.',
      },
    );
  }

  constructor(entries: readonly Entry[] = []) {
    this.#entries = entries;
  }

  get names(): string[] {
    return [...new Set(this.#entries.flatMap(({ name }) => name ?? []))];
  }

  get text(): string {
    return this.#entries.map(({ text }) => text).join('');
  }

  /** The value stays literal. */
  with(name: string, value: string): EnvEntries {
    return this.merged(new EnvEntries([{ name, text: `${name}=${literalValue(value)}\n` }]));
  }

  without(name: string): EnvEntries {
    return new EnvEntries(this.#entries.filter((each) => each.name !== name));
  }

  /** A variable keeps its place, and the new ones before it stay before it, because variables refer to earlier ones. */
  merged(other: EnvEntries): EnvEntries {
    const own = new Set(this.names);
    const changed = new Map<string | undefined, Entry[]>();
    const added: Entry[] = [];
    for (const entry of other.#entries) {
      added.push(entry);
      if (own.has(entry.name ?? ''))
        changed.set(entry.name, [...(changed.get(entry.name) ?? []), ...added.splice(0)]);
    }
    return new EnvEntries([...this.#entries.flatMap((each) => changed.get(each.name) ?? each), ...added]);
  }
}

/** `$word` is more likely a part of a password, which Compose would cut off and print. */
function hasInvalidReference(value: string): boolean {
  if (value.startsWith("'")) return false;
  const text = value.replace(value.startsWith('"') ? /\\./gs : / #.*/, ' ').replaceAll('$$', ' ');
  return (
    /\$(?:[A-Z_][A-Z\d_]*)?[a-z]/.test(text) ||
    /\$\{(?![a-z_]\w*(?:\}|:?[-+?]))/i.test(text) ||
    text.lastIndexOf('${') > text.lastIndexOf('}')
  );
}
