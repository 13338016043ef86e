const NEWLINE = 0x0a;

/**
 * Yields each complete line of a stream, including its line ending, however the stream is divided into chunks.
 *
 * @param bytesMax longer lines are skipped without being buffered
 */
export async function* splitLines(chunks: AsyncIterable<Buffer>, bytesMax: number): AsyncGenerator<string> {
  let parts: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    for (let start = 0; start < chunk.length; ) {
      const end = chunk.indexOf(NEWLINE, start) + 1 || chunk.length;
      bytes += end - start;
      if (bytes <= bytesMax) parts.push(chunk.subarray(start, end));
      start = end;
      if (chunk[end - 1] !== NEWLINE) break;
      if (bytes <= bytesMax) yield Buffer.concat(parts).toString();
      parts = [];
      bytes = 0;
    }
  }
}
