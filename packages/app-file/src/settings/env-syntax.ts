/**
 * Parses env files. Docker takes each value literally, while Compose has quotes, comments, escapes and interpolation:
 * https://docs.docker.com/reference/cli/docker/container/run/#env
 * https://docs.docker.com/reference/compose-file/services/#env_file-format
 *
 * Quotes are read as in Compose. Text that may be meant literally, such as a `$` in a password, is kept, with a warning.
 */
import { CliError, type Environment } from '@rollcall/deploy';

/** Linux cannot start a program with a longer `NAME=VALUE`: see MAX_ARG_STRLEN in execve(2). */
const MAX_VARIABLE_BYTES = 131_071;

const WARNINGS = {
  comment:
    'has a # that stays in its value, but Compose reads a comment. Quote the value, or move the comment to its own line',
  dollar:
    'has a $ that stays in its value, but Compose interpolates it. Write out the value, or use single quotes',
  backslash:
    'has a backslash that stays in its value, but Compose reads an escape. Write out the character, or use single quotes',
  quote:
    'keeps its quotes, as they do not enclose the whole value. Close the quote, or quote the whole value',
  swallowed:
    'continues over a line that looks like another variable. Check that its quote closes where you intend',
} as const;

type Warning = keyof typeof WARNINGS;

interface Value {
  readonly text: string;
  readonly lineCount: number;
  readonly warnings: readonly Warning[];
}

export interface EnvFile {
  readonly variables: Environment;
  /** These name the line and the variable, never a value. */
  readonly warnings: readonly string[];
}

/**
 * @param text with LF line endings
 * @param own the variables of this process, for lines that have only a name
 * @throws CliError `USAGE`, with the line number but not the line, which may contain a password
 */
export function parseEnvFile(
  text: string,
  file: string,
  own: Readonly<Record<string, string | undefined>> = process.env,
): EnvFile {
  const lines = text.split('\n');
  const variables = new Map<string, string>();
  const warnings: string[] = [];
  for (let index = 0; index < lines.length; index += 1) {
    const line = lines[index] ?? '';
    if (/^\s*(#|$)/.test(line)) continue;
    const where = `--env-file ${file}: line ${index + 1}`;
    const [, name, rest] = /^\s*(?:export\s+)?([^\s=]+)\s*(?:=(.*))?$/s.exec(line) ?? [];
    // Without `=`, such characters indicate YAML, JSON or the remainder of a quoted value.
    if (name === undefined || (rest === undefined && /["':]/.test(name))) throw invalidLine(where);
    if (rest === undefined) {
      const inherited = Object.hasOwn(own, name) ? own[name] : undefined;
      if (inherited !== undefined) variables.set(name, inherited);
      continue;
    }
    const value = parseValue(rest, (offset) => lines[index + offset]);
    requireUsable(`${name}=${value.text}`, where);
    variables.set(name, value.text);
    warnings.push(...value.warnings.map((warning) => `${where}: ${name} ${WARNINGS[warning]}.`));
    index += value.lineCount - 1;
  }
  return { variables: Object.fromEntries(variables), warnings };
}

function invalidLine(where: string): CliError {
  return new CliError('USAGE', `${where} is not NAME=VALUE`, {
    advice: 'A name has no whitespace, and a value with several lines needs quotes. Comments begin with #.',
  });
}

function requireUsable(variable: string, where: string): void {
  if (variable.includes('\0')) throw invalidLine(where);
  if (Buffer.byteLength(variable) <= MAX_VARIABLE_BYTES) return;
  throw new CliError(
    'USAGE',
    `${where} has a variable of 128 KiB or more, which Linux cannot pass to a program`,
    {
      advice: 'Pass it as a file with --secret.',
    },
  );
}

/** Returns the line that many lines below the variable's first one; undefined after the end of the file. */
type LineAt = (offset: number) => string | undefined;

/** @param rest what follows the `=` on the variable's first line */
function parseValue(rest: string, lineAt: LineAt): Value {
  const text = rest.trim();
  const quote = text[0];
  if (quote !== '"' && quote !== "'") {
    return {
      text,
      lineCount: 1,
      warnings: present({ comment: /\s#/.test(rest), dollar: interpolates(text) }),
    };
  }
  const quoted = readQuoted(rest.trimStart().slice(1), quote, lineAt);
  if (quoted !== undefined) {
    // Only a value that needs Compose's syntax has escapes. Any other may be a Windows path or a password.
    return quoted.includes(quote) || quoted.includes('\n')
      ? unescaped(quoted, quote)
      : literal(quoted, quote);
  }
  // As in "C:\data\", the last backslash is not meant as an escape.
  const isEnclosed = text.indexOf(quote, 1) === text.length - 1;
  return isEnclosed ? literal(text.slice(1, -1), quote) : { text, lineCount: 1, warnings: ['quote'] };
}

/** The text up to the closing quote; undefined if there is none, or if anything but a comment follows it. */
function readQuoted(first: string, quote: string, lineAt: LineAt): string | undefined {
  const lines: string[] = [];
  for (let line: string | undefined = first; line !== undefined; line = lineAt(lines.length)) {
    let end = 0;
    while (end < line.length && line[end] !== quote) end += line[end] === '\\' ? 2 : 1;
    lines.push(line.slice(0, end));
    if (end < line.length) return /^\s*(#|$)/.test(line.slice(end + 1)) ? lines.join('\n') : undefined;
  }
  return undefined;
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$',
  '"': '"',
  '\\': '\\',
};

function literal(text: string, quote: string): Value {
  const isDouble = quote === '"';
  const escapesQuote = text.replaceAll('\\\\', '').endsWith('\\');
  const backslash = escapesQuote || (isDouble && /\\[abfnrtv$\\0]/.test(text));
  return { text, lineCount: 1, warnings: present({ backslash, dollar: isDouble && interpolates(text) }) };
}

function unescaped(quoted: string, quote: string): Value {
  const isDouble = quote === '"';
  const escapes = isDouble ? ESCAPES : { "'": "'" };
  const text = quoted.replace(/\\(.)/gs, (sequence, character: string) => escapes[character] ?? sequence);
  const withoutEscapes = quoted.replace(/\\[^0]/g, ' ');
  const warnings = present({
    dollar: isDouble && interpolates(withoutEscapes),
    // Octal escapes are not supported.
    backslash: isDouble && withoutEscapes.includes('\\0'),
    // Unlike a line of base64, which has `=` only at its end.
    swallowed: /\n[A-Z_][A-Z0-9_]*=[^=\n]/.test(quoted),
  });
  return { text, lineCount: quoted.split('\n').length, warnings };
}

/** Whether the text has `$NAME`, `${` or `$$`. */
function interpolates(text: string): boolean {
  return /\$[{$A-Za-z_]/.test(text);
}

function present(conditions: Partial<Record<Warning, boolean>>): Warning[] {
  return (Object.keys(conditions) as Warning[]).filter((warning) => conditions[warning]);
}
