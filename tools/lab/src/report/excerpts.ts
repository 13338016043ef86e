const WIDTH = 150;

/** Returns the lines that contain a word, truncated to the page width. */
export function linesWith(text: string, word: string): string {
  return shorter(
    text
      .split('\n')
      .filter((line) => line.includes(word))
      .join('\n'),
  );
}

/** Returns the block from the first line with this prefix to the next empty line. */
export function blockOf(text: string, start: string): string {
  const lines = text.split('\n');
  const from = lines.findIndex((line) => line.startsWith(start));
  if (from < 0) throw new RangeError(`no line starts with "${start}"`);
  const length = lines.slice(from).indexOf('');
  return shorter(lines.slice(from, length < 0 ? undefined : from + length).join('\n'));
}

/** Truncates each line to the page width. */
export function shorter(text: string): string {
  return text
    .split('\n')
    .map((line) => (line.length > WIDTH ? `${line.slice(0, WIDTH - 1)}…` : line))
    .join('\n');
}

/** Formats bytes as decimal megabytes, such as `12.3`. */
export function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

/** Formats milliseconds as seconds, such as `1.7`. */
export function seconds(ms: number): string {
  return (ms / 1_000).toFixed(1);
}
