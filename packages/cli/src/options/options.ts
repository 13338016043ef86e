import { CliError, type Text } from '@rollcall/deploy';

/** How an option appears in the help. */
export interface OptionHelp {
  readonly description: string;
  /** Stands for the value, as in `--memory SIZE`. Flags have none. */
  readonly placeholder?: string;
  /** The single-letter form. */
  readonly alias?: string;
  /** The default, as the help shows it. */
  readonly defaultText?: string;
  /** The heading under which the option is listed. */
  readonly group?: string;
}

/** An option or a positional argument of a command. */
export interface Option<Value> extends OptionHelp {
  /**
   * `text` takes one value, `list` is repeatable, `flag` takes no value, and `switch` is a flag with a `--no-` form.
   * `trailing` has no name on the command line: it takes everything after `--`.
   */
  readonly kind: 'text' | 'list' | 'flag' | 'switch' | 'trailing';
  /**
   * @param given the values on the command line; undefined if the option was omitted
   * @param name the option as error messages call it
   * @throws CliError `USAGE`
   */
  readonly parse: (given: readonly string[] | undefined, name: string) => Value;
}

// biome-ignore lint/suspicious/noExplicitAny: each option has its own value type, which ValuesOf recovers.
export type Options = Readonly<Record<string, Option<any>>>;

/** The parsed values of a set of options, under the same keys. */
export type ValuesOf<O extends Options> = {
  readonly [Name in keyof O]: O[Name] extends Option<infer Value> ? Value : never;
};

export interface ValueHelp<Fallback> extends OptionHelp {
  /** The value of an omitted option. The help shows it unless there is a `defaultText`. */
  readonly fallback?: Fallback;
}

/** Lists options under one heading in the help. */
export function group<O extends Options>(heading: string, options: O): O {
  const entries = Object.entries(options).map(([name, option]) => [name, { ...option, group: heading }]);
  return Object.fromEntries(entries);
}

export function withoutAlias<Value>({ alias: _alias, ...option }: Option<Value>): Option<Value> {
  return option;
}

/** An option with one value. */
export function single<Value, Fallback = undefined>(
  settings: ValueHelp<Fallback> & {
    /** Completes the phrase "it must be". */
    readonly allowed: string;
    /** Returns undefined for an invalid value. */
    readonly read: (text: string) => Value | undefined;
    /** Suggests a correction for an invalid value. */
    readonly hint?: (text: string) => Text | undefined;
  },
): Option<Value | Fallback> {
  const { fallback, allowed, read, hint, ...help } = settings;
  return {
    ...(fallback !== undefined && { defaultText: String(fallback) }),
    ...help,
    kind: 'text',
    parse: (given, name) => {
      const text = given?.at(-1);
      if (text === undefined) return fallback as Fallback;
      if (given && given.length > 1) throw new CliError('USAGE', `${name} is specified more than once`);
      const value = read(unquote(text));
      if (value !== undefined) return value;
      throw notAllowed(name, text, `it must be ${allowed}`, hint?.(unquote(text)));
    },
  };
}

function notAllowed(name: string, text: string, reason: string, advice?: Text): CliError {
  const message = `${name} ${JSON.stringify(text)} is not allowed; ${reason}`;
  return new CliError('USAGE', message, { advice: advice ?? [] });
}

/** Strips the whitespace and quotes that a shell or a file may leave around a value. */
function unquote(text: string): string {
  return text
    .trim()
    .replace(/^(["'])(.*)\1$/, '$2')
    .trim();
}

export function required<Value>(option: Option<Value>): Option<Exclude<Value, undefined>> {
  return {
    ...option,
    parse: (given, name) => {
      const value = option.parse(given, name);
      if (value !== undefined) return value as Exclude<Value, undefined>;
      throw new CliError('USAGE', `${name} is missing`, { advice: `${name}: ${option.description}.` });
    },
  };
}

/** An integer from `min` to `max`, inclusive. */
export function integer<Fallback = undefined>(
  settings: ValueHelp<Fallback> & {
    readonly min: number;
    readonly max: number;
    /** Suggests a correction for a value that is not a number. */
    readonly hint?: (text: string) => Text | undefined;
  },
): Option<number | Fallback> {
  const { min, max, hint, ...help } = settings;
  return single<number, Fallback>({
    placeholder: 'N',
    ...help,
    allowed: `an integer from ${min} to ${max}`,
    hint: (text) => {
      const [, digits] = /^(\d+)\s*[^\d\s.,].*$/.exec(text) ?? [];
      return digits ? `Write ${digits}, without a unit.` : hint?.(text);
    },
    read: (text) => {
      const value = Number(text);
      return /^\d{1,9}$/.test(text) && value >= min && value <= max ? value : undefined;
    },
  });
}

export function flag(help: OptionHelp): Option<boolean> {
  return { ...help, kind: 'flag', parse: (given) => given !== undefined };
}

/** A flag that is undefined when omitted, like the options with a value. */
export function optionalFlag(help: OptionHelp): Option<true | undefined> {
  return { ...help, kind: 'flag', parse: (given) => given && true };
}

/** The words after `--`, exactly as given; undefined without any. */
export function trailingWords(help: OptionHelp): Option<readonly string[] | undefined> {
  return { ...help, kind: 'trailing', parse: (given) => given };
}

/** True for `--NAME`, false for `--no-NAME`, undefined without either. */
export function onOrOff(help: OptionHelp): Option<boolean | undefined> {
  return { ...help, kind: 'switch', parse: (given) => given && given.at(-1) === 'true' };
}

/** A repeatable NAME=VALUE option; undefined when omitted. */
export function pairs(
  settings: OptionHelp & {
    /** Maps each name that is not allowed to the option to use instead. */
    readonly reserved?: Readonly<Record<string, string>>;
  },
): Option<Readonly<Record<string, string>> | undefined> {
  const { reserved = {}, ...help } = settings;
  return {
    placeholder: 'NAME=VALUE',
    ...help,
    kind: 'list',
    parse: (given, name) => {
      const read = given?.map((text) => {
        const [, key, value] = /^\s*([^=\s]+)=(.*)$/s.exec(text) ?? [];
        if (key !== undefined && value !== undefined) return [key, value] as const;
        throw notAllowed(name, text, 'it must be NAME=VALUE, without whitespace before the "="');
      });
      const wrong = read?.find(([key]) => Object.hasOwn(reserved, key))?.[0];
      if (wrong === undefined) return read && Object.fromEntries(read);
      throw new CliError('USAGE', `${name} ${wrong} is not allowed; use ${reserved[wrong]} instead`);
    },
  };
}

/** A repeatable option that also accepts comma-separated values; undefined when omitted. */
export function list<Value>(one: Option<Value>): Option<readonly Exclude<Value, undefined>[] | undefined> {
  const { parse, ...all } = repeated(one);
  return {
    ...all,
    parse: (given, name) =>
      parse(
        given?.flatMap((text) => text.split(',')),
        name,
      ),
  };
}

/** A repeatable option whose values may contain commas; undefined when omitted. */
export function repeated<Value>(
  one: Option<Value>,
): Option<readonly Exclude<Value, undefined>[] | undefined> {
  const each = required(one);
  return { ...one, kind: 'list', parse: (given, name) => given?.map((text) => each.parse([text], name)) };
}
