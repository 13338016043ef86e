/**
 * The CLI completes each `rollcall …` in its output. Text from an app or another program passes through the same
 * strings, so it carries a mark that prevents this, and that is removed when the text is printed.
 */

const COMMAND = 'rollcall ';
/** Unicode reserves this noncharacter for internal use. It replaces the space, so the text keeps its width. */
const MARKED = 'rollcall\uFDD0';

/** Marks text that the CLI quotes, so that it is printed unchanged. */
export function verbatim(text: string): string {
  return text.replaceAll(COMMAND, MARKED);
}

/** Restores the quoted parts of a text. */
export function unmarked(text: string): string {
  return text.replaceAll(MARKED, COMMAND);
}
