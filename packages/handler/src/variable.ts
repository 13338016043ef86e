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
  /** Describes the valid values. In messages, it follows "must be". */
  readonly allowed: string;
  /** The value when the variable is unset or empty. */
  readonly fallback: Value;
  readonly secret?: boolean;
  /**
   * The node's s6 services also read the variable, so surrounding quotes and whitespace are rejected rather
   * than stripped.
   */
  readonly verbatim?: boolean;
  /** Returns undefined if the text is invalid. */
  readonly parse: (text: string) => Value | undefined;
  /** Returns a more precise reason than `allowed`. In messages, it follows "is not allowed: ". */
  readonly why?: (text: string) => string | undefined;
  /**
   * A regular expression, valid in both POSIX and JavaScript, that matches only valid values. See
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
 * Merges two sets of variables.
 *
 * @throws HandlerError `BAD_ROLE` if they share a key or an environment variable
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

/** The accepted units for each variable name suffix. The suffix specifies the default unit. */
const UNITS: readonly { readonly end: string; readonly sizes: Readonly<Record<string, number>> }[] = [
  { end: '_SECONDS', sizes: { s: 1, m: 60, h: 3600 } },
  { end: '_MB', sizes: { MB: 1, GB: 1000 } },
];

/**
 * An integer from `min` to `max`, inclusive. If the variable's name ends with `_SECONDS` or `_MB`, the value
 * may have a unit: `2m`, `1GB`.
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

/** Matches the positive integers that have fewer digits than `max`, or as many and a lower first digit. */
function plainNumbers(max: number): string {
  const [first, ...rest] = String(max);
  const below = Number(first) - 1;
  const fewer = rest.length > 0 ? [`[1-9][0-9]{0,${rest.length - 1}}`] : [];
  return [...fewer, ...(below > 0 ? [`[1-${below}][0-9]{${rest.length}}`] : [])].join('|');
}

/** One of the given words, case-insensitive. */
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

/** A variable with a custom parser. */
export function parsed<Value>(
  spec: Named<Value> & Pick<Variable<Value>, 'allowed' | 'parse' | 'secret' | 'verbatim' | 'why' | 'plain'>,
): Variable<Value> {
  return spec;
}
