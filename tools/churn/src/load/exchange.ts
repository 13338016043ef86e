import { type Agent, type IncomingHttpHeaders, request } from 'node:http';
import type { Readable } from 'node:stream';

export interface ExchangeOptions {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly body?: Buffer | Readable;
  /** The pool of keep-alive connections. Default: a new connection. */
  readonly agent?: Agent;
}

export interface Answered {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The timeout for an exchange, which is far longer than any slow response. */
export const LIMIT_MS = 60_000;

/** The connection failed or timed out before the response was complete. */
export class BrokenExchange extends Error {
  override readonly name = 'BrokenExchange';
}
/** Sends one HTTP request. @throws BrokenExchange if there is no complete response */
export function exchange(url: string, options: ExchangeOptions = {}): Promise<Answered> {
  const { method = 'GET', headers, body, agent } = options;
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { method, headers: { ...headers }, agent: agent ?? false });
    let received = -1;
    let limit: NodeJS.Timeout;
    const fail = (error: NodeJS.ErrnoException) => {
      clearTimeout(limit);
      const when = received < 0 ? 'before a response' : `after ${received} bytes of the response`;
      reject(new BrokenExchange(`${error.code ?? error.message} ${when}`, { cause: error }));
    };
    limit = setTimeout(() => outgoing.destroy(new Error(`no data for ${LIMIT_MS} ms`)), LIMIT_MS);
    outgoing.on('error', fail);
    outgoing.on('response', (incoming) => {
      received = 0;
      const parts: Buffer[] = [];
      incoming.on('data', (part: Buffer) => {
        received += part.length;
        parts.push(part);
      });
      incoming.on('error', fail);
      incoming.on('end', () => {
        clearTimeout(limit);
        resolve({ status: incoming.statusCode ?? 0, headers: incoming.headers, body: Buffer.concat(parts) });
      });
    });
    if (body === undefined || Buffer.isBuffer(body)) outgoing.end(body);
    else body.on('error', fail).pipe(outgoing);
  });
}
