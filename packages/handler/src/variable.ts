import { HandlerError } from './errors.ts';

/** A setting of a node, from an environment variable that is parsed once, when the container starts. */
export interface Variable<Value> {
  /**
   * The environment variable. A secret may be in a file instead, whose path is in `NAME_FILE`. Nodes exit on an unknown
   * `ROLLCALL_` variable, but ignore an unknown `X_ROLLCALL_` one.
   */
  readonly name: `ROLLCALL_${string}` | `X_ROLLCALL_${string}`;
  /** One line for the table in the documentation. */
  readonly about: string;
  /** What is allowed, to be read after "must be". */
  readonly allowed: string;
  /** The value when the variable is unset or empty. */
  readonly fallback: Value;
  readonly secret?: boolean;
  /**
   * The node's services read it from their environment, too: so quotes and blanks around it are refused, not ignored.
   */
  readonly verbatim?: boolean;
  /** Returns undefined for a text that is not allowed. */
  readonly parse: (text: string) => Value | undefined;
  /** A more precise reason than `allowed`, to be read after "is not allowed: ". */
  readonly why?: (text: string) => string | undefined;
  /**
   * A regular expression, of POSIX and of JavaScript alike, for values that are allowed beyond doubt: see
   * `plainConfiguration`.
   */
  readonly plain?: string;
}

// biome-ignore lint/suspicious/noExplicitAny: a set of variables has values of any types, told apart by ConfigOf.
export type Variables = Readonly<Record<string, Variable<any>>>;

/** The environment variables that a variable is read from. */
export function namesOf({ name, secret }: Variables[string]): string[] {
  return secret ? [name, `${name}_FILE`] : [name];
}

/**
 * Two sets of variables as one.
 *
 * @throws HandlerError `BAD_ROLE` when both have the same key or environment variable
 */
export function joinVariables<A extends Variables, B extends Variables>(ours: A, theirs: B): A & B {
  const key = Object.keys(theirs).find((each) => Object.hasOwn(ours, each));
  if (key !== undefined) {
    throw new HandlerError('BAD_ROLE', `the role's variable key ${JSON.stringify(key)} is reserved`);
  }
  const joined = { ...ours, ...theirs };
  const names = Object.values(joined).flatMap(namesOf);
  const name = names.find((each, index) => names.indexOf(each) !== index);
  if (name !== undefined) throw new HandlerError('BAD_ROLE', `the variable ${name} is defined twice`);
  return joined;
}

/** The parsed values of a set of variables, under the set's own keys. */
export type ConfigOf<V extends Variables> = {
  readonly [Key in keyof V]: V[Key] extends Variable<infer Value> ? Value : never;
};

type Named<Value> = Pick<Variable<Value>, 'name' | 'about' | 'fallback'>;

/** The units that a number may have, by the end of its variable's name, which has the default unit. */
const UNITS: readonly { readonly end: string; readonly sizes: Readonly<Record<string, number>> }[] = [
  { end: '_SECONDS', sizes: { s: 1, m: 60, h: 3600 } },
  { end: '_MB', sizes: { MB: 1, GB: 1000 } },
];

/**
 * A whole number from `min` to `max`, both included. One whose variable ends with `_SECONDS` or `_MB` may be given with
 * a unit: `2m`, `1GB`.
 */
export function integer<Fallback extends number | undefined>(
  spec: Named<Fallback> &
    Pick<Variable<Fallback>, 'verbatim'> & { readonly min: number; readonly max: number },
): Variable<number | Fallback> {
  const { min, max, ...rest } = spec;
  const sizes = UNITS.find(({ end }) => spec.name.endsWith(end))?.sizes ?? {};
  const units = Object.keys(sizes);
  const withUnit = units.length > 0 ? `, optionally followed by a unit: ${units.join(', ')}` : '';
  return {
    ...rest,
    allowed: `a whole number from ${min} to ${max}${withUnit}`,
    ...(min <= 1 && { plain: plainNumbers(max) }),
    parse: (text) => {
      const [, digits, unit = ''] = /^(\d{1,9})(?: ?([a-z]+))?$/i.exec(text) ?? [];
      const known = units.find((each) => each.toLowerCase() === unit.toLowerCase());
      const size = unit === '' ? 1 : (sizes[known ?? ''] ?? Number.NaN);
      const value = Number(digits) * size;
      return value >= min && value <= max ? value : undefined;
    },
  };
}

/** Those from 1 that have fewer digits than the greatest, or as many and a lower first one. */
function plainNumbers(max: number): string {
  const [first, ...rest] = String(max);
  const below = Number(first) - 1;
  const fewer = rest.length > 0 ? [`[1-9][0-9]{0,${rest.length - 1}}`] : [];
  return [...fewer, ...(below > 0 ? [`[1-${below}][0-9]{${rest.length}}`] : [])].join('|');
}

/** One of some words, in any case. */
export function oneOf<const Word extends string>(
  spec: Named<Word> & { readonly words: readonly Word[] },
): Variable<Word> {
  return {
    name: spec.name,
    about: spec.about,
    fallback: spec.fallback,
    allowed: `one of ${spec.words.join(', ')}`,
    plain: spec.words.join('|'),
    parse: (text) => spec.words.find((word) => word.toLowerCase() === text.toLowerCase()),
  };
}

/** A value that the caller parses. */
export function parsed<Value>(
  spec: Named<Value> & Pick<Variable<Value>, 'allowed' | 'parse' | 'secret' | 'verbatim' | 'why' | 'plain'>,
): Variable<Value> {
  return spec;
}
