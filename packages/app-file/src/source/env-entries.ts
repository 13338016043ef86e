/** Edits an env file without changing its other lines: https://docs.docker.com/reference/compose-file/services/#env_file-format */
import { CliError } from '@rollcall/deploy';

const BYTES_MAX = 1024 * 1024;
export const VARIABLE_NAME = /^[A-Za-z_][\w.-]*$/;

const QUOTED = String.raw`(?:"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*')(?=[ \t]*[#\n])`;
const DEFINITION = String.raw`(?:export[ \t]+)?([\w.-]+)[ \t]*(?:[=:][ \t]*(?![ \t])(${QUOTED}|(?!["'])[^\n]*)[^\n]*)?`;
const ENTRY = new RegExp(String.raw`[ \t]*(?:#[^\n]*|${DEFINITION})?\n`, 'gsy');

interface Entry {
  /** Undefined for a comment or an empty line. */
  readonly name: string | undefined;
  readonly text: string;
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
    const text = given === '' || given.endsWith('\n') ? given : `${given}\n`;
    const entries: Entry[] = [];
    let end = 0;
    for (const [whole, name, value = ''] of text.matchAll(ENTRY)) {
      if (whole.includes('\0') || hasInvalidReference(value)) break;
      entries.push({ name, text: whole });
      end += whole.length;
    }
    if (end === text.length) return new EnvEntries(entries);
    throw new CliError(
      'FILE_UNFIT',
      `${file}: line ${text.slice(0, end).split('\n').length} is not a valid NAME=VALUE`,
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
    const escaped = value.replace(/[\\"$]/g, '\\$&').replaceAll('\r', '\\r');
    return this.merged(
      new EnvEntries([{ name, text: `${name}=${/['\\\r]/.test(value) ? `"${escaped}"` : `'${value}'`}\n` }]),
    );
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
