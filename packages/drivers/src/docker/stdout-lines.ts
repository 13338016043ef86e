import type { StdoutLine } from '@rollcall/deploy';
import { type Chunks, framesOf } from '@rollcall/docker';

const NEWLINE = 0x0a;
const SPACE = 0x20;

/**
 * Yields the lines of a container's stdout from a log with timestamps. The engine splits long lines into
 * several frames, each with its own timestamp, so timestamps are stripped per frame rather than per line.
 */
export async function* stdoutLines(chunks: Chunks): AsyncGenerator<StdoutLine> {
  let at = '';
  let parts: Buffer[] = [];
  for await (const { stream, bytes } of framesOf(chunks)) {
    if (stream !== 'stdout') continue;
    const space = bytes.indexOf(SPACE);
    if (parts.length === 0) at = bytes.toString('latin1', 0, space);
    parts.push(bytes.subarray(space + 1));
    if (bytes.at(-1) !== NEWLINE) continue;
    yield { at, bytes: Buffer.concat(parts) };
    parts = [];
  }
  if (parts.length > 0) yield { at, bytes: Buffer.concat(parts) };
}
