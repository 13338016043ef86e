import { readFileSync } from 'node:fs';
import { decodeText } from '@rollcall/templating/files';
import { HandlerError } from './errors.ts';
import { type ConfigOf, namesOf, type Variable, type Variables } from './variable.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Reads a node's configuration from its environment.
 *
 * @throws HandlerError `BAD_CONFIGURATION`, which names every variable that is unknown or has a value that is not
 *   allowed
 */
export function readConfig<V extends Variables>(environment: Environment, variables: V): ConfigOf<V> {
  const problems = unknownNames(environment, variables);
  const config: Record<string, unknown> = {};
  for (const [key, variable] of Object.entries(variables)) {
    const read = readVariable(environment, variable);
    if ('problem' in read) problems.push(read.problem);
    else config[key] = read.value;
  }
  if (problems.length > 0) {
    throw new HandlerError('BAD_CONFIGURATION', problems.join('.\n'));
  }
  return config as ConfigOf<V>;
}

/** Parses a variable's value: the default for an empty text, undefined for an invalid one. */
export function readValue<Value>(variable: Variable<Value>, text: string): Value | undefined {
  const cleaned = cleanedFor(variable, text);
  return cleaned === '' ? variable.fallback : variable.parse(cleaned);
}

/**
 * Strips surrounding whitespace, line endings, quotes and a byte-order mark. Docker keeps quotes that a shell
 * would remove, such as those in an `--env-file`.
 */
export function clean(text: string): string {
  // trim() removes U+FEFF, the byte-order mark, too.
  const trimmed = text.trim();
  const [, double, single] = /^(?:"([^"]*)"|'([^']*)')$/.exec(trimmed) ?? [];
  return (double ?? single)?.trim() ?? trimmed;
}

/** Keeps quotes and whitespace if the variable is `verbatim` or the value is valid with them. */
function cleanedFor({ verbatim, parse }: Variable<unknown>, text: string): string {
  return verbatim || parse(text) !== undefined ? text : clean(text);
}

function readVariable<Value>(
  environment: Environment,
  variable: Variable<Value>,
): { value: Value } | { problem: string } {
  const given = givenText(environment, variable);
  if ('problem' in given) return given;
  const { text, source } = given;
  const value = readValue(variable, text);
  if (value !== undefined || cleanedFor(variable, text) === '') return { value: value ?? variable.fallback };
  const shown = variable.secret ? 'its value (a secret, not shown)' : JSON.stringify(text);
  return { problem: `${source}: ${shown} is not allowed${whyNot(clean(text), variable)}` };
}

function whyNot(text: string, { verbatim, parse, why, allowed }: Variable<unknown>): string {
  if (verbatim && parse(text) !== undefined) {
    return "; the node's s6 services also read it, so remove the quotes, whitespace or line endings around it";
  }
  const reason = why?.(text);
  return reason === undefined ? `; it must be ${allowed}` : `: ${reason}`;
}

/** The text of a variable, empty when it is not set, and its source. */
function givenText(
  environment: Environment,
  { name, secret }: Pick<Variable<unknown>, 'name' | 'secret'>,
): { text: string; source: string } | { problem: string } {
  const text = environment[name] ?? '';
  const path = secret ? clean(environment[`${name}_FILE`] ?? '') : '';
  if (path === '') return { text, source: name };
  if (clean(text) !== '') return { problem: `${name} and ${name}_FILE are both set; use only one of them` };
  const source = `${name}_FILE=${path}`;
  try {
    const secretText = decodeText(readFileSync(path), path);
    // An empty file is an error, because the node would otherwise run without the secret.
    return clean(secretText) === '' ? { problem: `${source} is empty` } : { text: secretText, source };
  } catch (error) {
    return { problem: `${name}_FILE=${path} cannot be read: ${(error as Error).message}` };
  }
}

function unknownNames(environment: Environment, variables: Variables): string[] {
  const known = Object.values(variables).flatMap(namesOf);
  const inCapitals = (name: string) => known.includes(name.toUpperCase());
  return Object.keys(environment)
    .filter((name) => !known.includes(name) && (name.startsWith('ROLLCALL_') || inCapitals(name)))
    .map((name) => `${name} is not a variable of this image; ${suggestion(name, known)}`);
}

function suggestion(name: string, known: readonly string[]): string {
  if (known.includes(name.toUpperCase())) return `write it in upper case: ${name.toUpperCase()}`;
  const near = known.map((each) => ({ each, distance: editDistance(name, each) }));
  near.sort((a, b) => a.distance - b.distance);
  const nearest = near[0];
  if (nearest && nearest.distance <= 3) return `did you mean ${nearest.each}?`;
  return `the known variables are ${[...known].sort().join(', ')}`;
}

/** Levenshtein distance: the number of characters to insert, delete or replace. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (const [i, letter] of [...a].entries()) {
    const next = [i + 1];
    for (const [j, other] of [...b].entries()) {
      const replaced = (row[j] ?? 0) + (letter === other ? 0 : 1);
      next.push(Math.min(replaced, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
