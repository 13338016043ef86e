const PLAIN = /^[A-Za-z0-9._:/@,=+[\]-]+$/;

/**
 * Escapes a value as one word of an HAProxy configuration, so that it cannot break out of the word, its
 * quotes or the line. Every special byte becomes `\xNN`, which HAProxy decodes both unquoted and in double
 * quotes (configuration.txt, 2.2 "Quoting and escaping"). Throws `RangeError` for control characters, and for
 * an empty string, which no keyword accepts.
 *
 * A percent sign still keeps its meaning in a log format.
 */
export function escapeHaproxy(value: string): string {
  if (value === '') throw new RangeError('is empty');
  const control = /\p{Cc}/u.exec(value);
  if (control) throw new RangeError(`has the control character ${codePoint(control[0])}`);
  if (PLAIN.test(value)) return value;
  return [...Buffer.from(value)].map(escapeByte).join('');
}

function escapeByte(byte: number): string {
  const character = String.fromCharCode(byte);
  return PLAIN.test(character) ? character : `\\x${byte.toString(16).padStart(2, '0')}`;
}

function codePoint(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}
