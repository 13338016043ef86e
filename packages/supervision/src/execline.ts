/**
 * An execline script (https://skarnet.org/software/execline/) is a single command line in which each program
 * does its work and then execs the next. No shell is involved.
 */

/** The directory of the runtime's executables. `/init` prepends it to the PATH of everything it starts. */
export const PROGRAMS = '/opt/rollcall/bin';

/** First line of a script without arguments. */
export const SCRIPT = `#!${PROGRAMS}/execlineb -P`;

/** A reference that execline replaces by the key's value. */
export function ref(key: string): string {
  return `\${${key}}`;
}

/** Quotes a word for a script that substitutes nothing. */
export function word(text: string): string {
  if (/^[\w./:=,+@%^~-]+$/.test(text)) return text;
  return `"${text.replace(/[\\"]/g, '\\$&')}"`;
}

export function words(texts: readonly string[]): string {
  return texts.map(word).join(' ');
}
