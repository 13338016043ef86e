/** Schemas for the values in a Compose file. Interpolation turns any value into a string, so all accept one. */

import { didYouMean } from '@rollcall/deploy';
import * as v from 'valibot';

export type Mapping = Readonly<Record<string, unknown>>;

/** Returns an empty mapping for any other value. */
export function mappingAt(value: unknown): Mapping {
  return isMapping(value) ? value : {};
}

export function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * A scalar that is read from its text.
 *
 * @param reason completes a sentence that starts with the key
 * @param read returns undefined for an invalid value
 */
export function scalar<Value>(
  reason: string | ((text: string) => string),
  read: (text: string) => Value | undefined,
) {
  return v.pipe(
    v.unknown(),
    v.rawTransform<unknown, Value>(({ dataset: { value }, addIssue, NEVER }) => {
      const isScalar = ['string', 'number', 'boolean'].includes(typeof value);
      const result = isScalar ? read(String(value)) : undefined;
      if (result !== undefined) return result;
      addIssue({ message: typeof reason === 'string' ? reason : reason(isScalar ? String(value) : '') });
      return NEVER;
    }),
  );
}

export const text = scalar('must be a single value', (value) => value);
export const texts = v.array(text, 'must be a list');
export const textsByName = v.record(v.string(), text);
export const variables = v.pipe(
  v.custom(isMapping, 'must be a mapping of names to values'),
  v.record(v.string(), text),
);

export const boolean = scalar('must be true or false', (value) => {
  if (/^\s*(true|yes|on|1)\s*$/i.test(value)) return true;
  return /^\s*(false|no|off|0)\s*$/i.test(value) ? false : undefined;
});

export function integer(min: number, max: number) {
  return scalar(`must be an integer from ${min} to ${max}`, (value) =>
    /^\s*-?\d{1,16}\s*$/.test(value) && Number(value) >= min && Number(value) <= max
      ? Number(value)
      : undefined,
  );
}

export const port = integer(1, 65_535);
/** Compose prints sizes in bytes. */
export const bytes = integer(0, Number.MAX_SAFE_INTEGER);
export const cpus = scalar('must be a number', (value) => (Number(value) >= 0 ? Number(value) : undefined));

const UNIT_MS = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1, us: 1e-3, µs: 1e-3, ns: 1e-6 };
const DURATION_PART = /(\d+(?:\.\d+)?)(h|ms|m|s|us|µs|ns)/g;

/** Parses a duration as Go prints it, such as `1m30s`, into whole milliseconds. */
export function parseDuration(value: string): number | undefined {
  const parts = [...value.matchAll(DURATION_PART)];
  if (value === '' || parts.map(([part]) => part).join('') !== value) return undefined;
  const ms = parts.map(([, amount, unit]) => Number(amount) * UNIT_MS[unit as keyof typeof UNIT_MS]);
  return Math.round(ms.reduce((sum, each) => sum + each, 0));
}

export const duration = scalar('must be a duration, such as 30s', parseDuration);

/** A key that is only accepted with the values that describe what Rollcall does anyway. */
export function only(values: readonly string[], reason: string) {
  return scalar(reason, (value) => (values.includes(value) ? value : undefined));
}

/** A key that is rejected with specific advice. */
export function rejected(advice: string) {
  return v.custom<never>(() => false, `is not supported: ${advice}`);
}

const UNSUPPORTED = 'is not supported: remove it';

type Optional<Entries extends v.ObjectEntries> = {
  [Key in keyof Entries]: v.OptionalSchema<Entries[Key], undefined>;
};

/**
 * A mapping in which every key is optional and null means omitted. Each unknown key is an issue, except for the `x-`
 * keys that Compose reserves for other tools.
 *
 * @param isOwn the mapping is part of `x-rollcall`, so Compose has not checked its spelling
 */
export function mapping<const Entries extends v.ObjectEntries>(entries: Entries, isOwn = false) {
  const optional = Object.entries(entries).map(([key, schema]) => [key, v.optional(schema)]);
  const keys = Object.keys(entries);
  const unknown = v.custom<never>(() => false, UNSUPPORTED);
  const known = Object.fromEntries(optional) as Optional<Entries>;
  return v.lazy((input) => {
    const others = Object.keys(withoutIgnored(input, isOwn)).filter((key) => !Object.hasOwn(entries, key));
    const rejections = others.map((key) => [
      key,
      isOwn
        ? v.custom<never>(
            () => false,
            `is unknown${didYouMean(key, keys) || `; the keys are ${keys.join(', ')}`}`,
          )
        : unknown,
    ]);
    return v.pipe(
      v.custom((value) => value === null || isMapping(value), 'must be a mapping'),
      v.transform((value) => withoutIgnored(value, isOwn)),
      v.object({ ...Object.fromEntries(rejections), ...known } as Optional<Entries>),
    );
  });
}

function withoutIgnored(value: unknown, isOwn: boolean): Record<string, unknown> {
  const entries = Object.entries(mappingAt(value)).filter(([, each]) => each !== null);
  // Compose's own keys have underscores, so people write them in Rollcall's, too.
  if (isOwn)
    return Object.fromEntries(entries.map(([key, each]) => [key.toLowerCase().replaceAll('_', '-'), each]));
  return Object.fromEntries(entries.filter(([key]) => !key.startsWith('x-')));
}

/** Drops what has no effect, so that a spec equals itself after it was stored as JSON. */
export function withoutEmpty<T extends object>(values: T): { [Key in keyof T]?: Exclude<T[Key], undefined> } {
  const isEmpty = (value: unknown) =>
    value === undefined ||
    value === false ||
    (typeof value === 'object' && Object.keys(value ?? {}).length === 0);
  return Object.fromEntries(Object.entries(values).filter(([, value]) => !isEmpty(value))) as never;
}
