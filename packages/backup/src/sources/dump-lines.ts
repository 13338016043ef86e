/**
 * Rewrites a dump line by line. The lines are in Latin-1, which preserves the bytes of any encoding.
 *
 * @param rewrite gets each line with its line ending
 * @param isOmitting whether to leave out a line that is too long for `rewrite`
 */
export async function* rewriteLines(
  dump: AsyncIterable<Buffer>,
  rewrite: (line: string) => string,
  isOmitting = () => false,
): AsyncGenerator<Buffer> {
  let begun = '';
  let isPassing = false;
  const passed = (text: string) => (isOmitting() ? '' : text);
  for await (const chunk of dump) {
    const text = chunk.toString('latin1');
    let output = '';
    let start = 0;
    for (let end = text.indexOf('\n') + 1; end > 0; end = text.indexOf('\n', start) + 1) {
      const line = begun + text.slice(start, end);
      output += isPassing ? passed(line) : rewrite(line);
      [begun, isPassing, start] = ['', false, end];
    }
    begun += text.slice(start);
    if (isPassing || begun.length > LINE_MAX) [output, begun, isPassing] = [output + passed(begun), '', true];
    yield Buffer.from(output, 'latin1');
  }
  if (begun) yield Buffer.from(rewrite(begun), 'latin1');
}

/** Only a row is longer. It passes unchanged, because it may not fit into memory. */
const LINE_MAX = 16 * 2 ** 20;
