import { rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { StringDecoder } from 'node:string_decoder';
import type { Log } from '@rollcall/membership';
import { parseNoticeLine, type RequestNotice } from './notice-line.ts';
import { parseRedirectLoop } from './redirect-loops.ts';
import { type EndedRequest, parseRequestLine } from './request-line.ts';

/** An unterminated line is discarded beyond this length. */
const LINE_LENGTH_MAX = 16_384;
/** After a smaller chunk, reading pauses to batch lines: waking up for a line costs more than counting it. */
const FEW_BYTES = 32_768;
const GATHER_MS = 20;

export interface RequestListener {
  add(request: EndedRequest): void;
  note(notice: RequestNotice): void;
  noteRedirectLoop?(host: string): void;
}

/** Passes on what a line of HAProxy's log reports about a request, if anything. */
export function readLogLine(line: string, listener: RequestListener): void {
  const request = parseRequestLine(line);
  const notice = request ? undefined : parseNoticeLine(line);
  const loopingHost = request ? undefined : parseRedirectLoop(line);
  if (request) listener.add(request);
  if (notice) listener.note(notice);
  if (loopingHost) listener.noteRedirectLoop?.(loopingHost);
}

/** Receives HAProxy's log line for each request. HAProxy buffers up to 1 MiB while the handler is down. */
export class RequestSource {
  readonly #server: Server;

  private constructor(listener: RequestListener) {
    this.#server = createServer({ highWaterMark: 1 }, (socket) => {
      const decoder = new StringDecoder();
      let rest = '';
      socket
        .on('error', () => undefined)
        .on('data', (chunk) => {
          const lines = (rest + decoder.write(chunk)).split('\n');
          rest = lines.pop() ?? '';
          if (rest.length > LINE_LENGTH_MAX) rest = '';
          for (const line of lines) readLogLine(line, listener);
          if (chunk.length >= FEW_BYTES) return;
          socket.pause();
          setTimeout(() => socket.resume(), GATHER_MS);
        });
    });
  }

  /** If the socket cannot be opened, requests are still served, but not counted. */
  static async listen(path: string, listener: RequestListener, log: Log): Promise<RequestSource> {
    const source = new RequestSource(listener);
    // Remove the socket that a previous handler left behind.
    await rm(path, { force: true });
    source.#server.on('error', (error) => log.error({ err: error }, 'cannot collect request metrics'));
    source.#server.listen(path);
    return source;
  }
}
