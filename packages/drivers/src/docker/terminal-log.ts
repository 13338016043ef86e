import { type Chunks, frameOf } from '@rollcall/docker';

/** A frame starts with its stream, from 0 to 3, and three zeros. */
const MARK_BYTES = 4;
const isFrame = (bytes: Buffer) => bytes.readUInt32LE() <= 3;

/** The log of a container with a terminal has no frames, so this makes one of each line. Other logs pass unchanged. */
export async function* framed(chunks: Chunks): AsyncGenerator<Buffer> {
  let hasFrames: boolean | undefined;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    rest = rest.length > 0 ? Buffer.concat([rest, chunk]) : chunk;
    if (hasFrames === undefined && rest.length < MARK_BYTES) continue;
    hasFrames ??= isFrame(rest);
    if (hasFrames) {
      yield rest;
      rest = Buffer.alloc(0);
    }
    for (let end = rest.indexOf('\n'); end >= 0; end = rest.indexOf('\n')) {
      yield frameOf('stdout', rest.subarray(0, end + 1));
      rest = rest.subarray(end + 1);
    }
  }
  if (rest.length > 0) yield frameOf('stdout', rest);
}
