export type Environment = Readonly<Record<string, string | undefined>>;

/** A line's words, unquoted (configuration.txt, 2.2 "Quoting and escaping"). */
export function wordsOf(line: string, environment: Environment): string[] {
  const words: string[] = [];
  for (const [text] of line.matchAll(
    /#.*|(?:\\x[0-9a-fA-F]{2}|\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s#'"\\])+/g,
  )) {
    if (text.startsWith('#')) break;
    words.push(unquote(text, environment));
  }
  return words;
}

function unquote(word: string, environment: Environment): string {
  return word.replace(
    /((?:\\x[0-9a-fA-F]{2})+|\\.)|'([^']*)'|"((?:\\.|[^"\\])*)"/g,
    (_, escaped?: string, single?: string, double = '') =>
      escaped ? decodeEscape(escaped) : (single ?? expand(double, environment)),
  );
}

/** Escapes and variables are replaced in one pass, so that neither applies to the result of the other. */
function expand(quoted: string, environment: Environment): string {
  return quoted.replace(
    /((?:\\x[0-9a-fA-F]{2})+|\\.)|\$(?:\{(\w+)(?:-([^}]*))?\}|(\w+))/g,
    (_, escaped, braced, fallback = '', bare) =>
      escaped ? decodeEscape(escaped) : (environment[braced ?? bare] ?? fallback),
  );
}

/** Consecutive `\xNN` escapes are decoded together, because a UTF-8 character can have several bytes. */
function decodeEscape(escaped: string): string {
  return escaped.length === 2
    ? escaped.slice(1)
    : Buffer.from(escaped.replaceAll('\\x', ''), 'hex').toString();
}
