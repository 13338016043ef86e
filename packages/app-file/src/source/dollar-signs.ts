/** Tells a `$` in a password from a reference to a variable. Compose takes both for a reference. */

import { type Entry, literalValue, splitEntries } from './env-entries.ts';

/** An escape, `$$`, or a reference without braces. Only double quotes have escapes with a backslash. */
const TOKENS = { quoted: /\\.|\$\$|\$([a-z_]\w*)/gis, unquoted: /\$\$|\$([a-z_]\w*)/gi };

const WARNINGS = {
  literal:
    'has a $ that Compose would replace, so it is stored as plain text. If you deployed this line before, the app now gets the whole value. A reference to another variable needs braces',
  shell:
    "takes a variable from the deploy's shell. If the $ is a part of the value, put the value in single quotes",
  doubled: 'has $$, which becomes one $. To keep both, put the value in single quotes',
} as const;

type Kind = keyof typeof WARNINGS | 'reference' | 'escape';

interface Token {
  readonly at: number;
  readonly text: string;
  readonly name: string | undefined;
}

/**
 * Protects each `$` that refers to no variable, in the entries that a user adds to an env file.
 *
 * @param stored the text of that file, whose entries stay as they are
 * @returns warnings that name a variable, never a part of its value
 */
export function keepDollarSigns(
  text: string,
  stored: string,
  shell: Readonly<Record<string, string | undefined>> = process.env,
): { text: string; warnings: string[] } {
  const { entries, rest } = splitEntries(text);
  const before = splitEntries(stored).entries;
  const defined = new Set([...before, ...entries].map(({ name }) => name));
  const unchanged = new Set(before.map((each) => each.text));
  const warnings: string[] = [];
  const texts = entries.map((entry) => {
    if (unchanged.has(entry.text)) return entry.text;
    const value = bareValue(entry);
    const tokens = tokensOf(value).map((token) => ({ ...token, kind: kindOf(token, value, defined, shell) }));
    const has = (wanted: Kind) => tokens.some(({ kind }) => kind === wanted);
    const warning = (['literal', 'shell', 'doubled'] as const).find(has);
    if (warning) warnings.push(`${entry.name} ${WARNINGS[warning]}.`);
    if (!has('literal')) return entry.text;
    const isTemplate = has('reference') || value.includes('${');
    const strays = tokens.filter(({ kind }) => kind === 'literal').map(({ at }) => at);
    const kept = isTemplate
      ? value.replace(/\$/g, (sign, at) => (strays.includes(at) ? '$$' : sign))
      : literal(value);
    const start = entry.text.indexOf(value, entry.text.search(/[=:]/) + 1);
    return entry.text.slice(0, start) + kept + entry.text.slice(start + value.length);
  });
  return { text: texts.join('') + rest, warnings };
}

/** The variables whose values refer to another one without braces, as a password does by accident. */
export function bareReferrers(text: string, referred: string): string[] {
  return splitEntries(text).entries.flatMap((entry) =>
    tokensOf(bareValue(entry)).some(({ name }) => name === referred) ? (entry.name ?? []) : [],
  );
}

/** With its quotes, but without a comment. */
function bareValue({ value = '' }: Entry): string {
  return /^["']/.test(value) ? value : value.replace(/ #.*/s, '').trimEnd();
}

function tokensOf(value: string): Token[] {
  if (value.startsWith("'")) return [];
  const found = value.matchAll(value.startsWith('"') ? TOKENS.quoted : TOKENS.unquoted);
  return [...found].map((match) => ({ at: match.index, text: match[0], name: match[1] }));
}

function kindOf(
  { at, text, name }: Token,
  value: string,
  defined: ReadonlySet<string | undefined>,
  shell: Readonly<Record<string, string | undefined>>,
): Kind {
  if (name === undefined) return text === '$$' ? 'doubled' : 'escape';
  if (defined.has(name) || /^PREVIEW_(NAME|URL|HOST)$/.test(name)) return 'reference';
  // As in `$HOME/data` or `$CI_TOKEN`, but not in `secret$HOME`.
  const isUsual = /^[A-Z]{2}[A-Z\d_]*$/.test(name) && (name.includes('_') || Object.hasOwn(shell, name));
  return isUsual && !/[a-z\d]/i.test(value[at - 1] ?? '') ? 'shell' : 'literal';
}

function literal(value: string): string {
  if (!value.startsWith('"')) return literalValue(value);
  return value.replace(/\\.|\$/gs, (token) => (token === '$' ? '\\$' : token));
}
