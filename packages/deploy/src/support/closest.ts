/**
 * Returns a "did you mean" suffix for an error message, or an empty string if no word is similar.
 */
export function didYouMean(typed: string, words: readonly string[], prefix = ''): string {
  const near = closest(typed, words);
  return near === undefined ? '' : `; did you mean ${prefix}${near}?`;
}

/** Finds the only word that starts with the typed text, or else the closest one within a few typos. */
export function closest(typed: string, words: readonly string[]): string | undefined {
  const text = typed.toLowerCase();
  const begun = words.filter((word) => text.length > 1 && word.toLowerCase().startsWith(text));
  if (begun.length === 1) return begun[0];
  const most = Math.max(1, Math.floor(text.length / 3));
  return words
    .map((word) => ({ word, errors: distance(text, word.toLowerCase()) }))
    .filter(({ errors, word }) => errors <= most && errors < word.length)
    .sort((a, b) => a.errors - b.errors)[0]?.word;
}

/** The optimal string alignment distance: the number of insertions, deletions, substitutions and transpositions. */
function distance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, column) => column)];
  const at = (row: number, column: number) => rows[row]?.[column] ?? Number.POSITIVE_INFINITY;
  for (let row = 1; row <= a.length; row += 1) {
    const next = [row];
    rows.push(next);
    for (let column = 1; column <= b.length; column += 1) {
      const changed = a[row - 1] === b[column - 1] ? 0 : 1;
      const swapped = a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1];
      next.push(
        Math.min(
          at(row - 1, column) + 1,
          at(row, column - 1) + 1,
          at(row - 1, column - 1) + changed,
          swapped ? at(row - 2, column - 2) + 1 : Number.POSITIVE_INFINITY,
        ),
      );
    }
  }
  return at(a.length, b.length);
}
