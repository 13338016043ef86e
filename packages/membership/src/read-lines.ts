import { on } from 'node:events';
import type { Socket } from 'node:net';
import { StringDecoder } from 'node:string_decoder';

/** Reads until this many lines have arrived, the size limit is exceeded, or the peer closes the connection. */
export async function readLines(socket: Socket, bytesMax: number, lines = 1): Promise<string> {
  const decoder = new StringDecoder();
  let text = '';
  let found = 0;
  for await (const [chunk] of on(socket, 'data', { close: ['end'] })) {
    text += decoder.write(chunk);
    found += String(chunk).split('\n').length - 1;
    if (found >= lines || text.length > bytesMax) break;
  }
  return text;
}
