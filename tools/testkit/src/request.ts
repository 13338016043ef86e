import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { TestkitError } from './errors.ts';

export interface RequestOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** The timeout for the whole exchange. Default: 60,000. */
  readonly limitMs?: number;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  text(): string;
  json<T = unknown>(): T;
}

/**
 * Sends one HTTP request on a new connection. It resolves with the complete response, or rejects by the
 * timeout.
 * Node 20's `fetch` may never settle if the container behind a published port closes the connection early.
 * @throws TestkitError `NO_ANSWER`, with the socket or parser error as its cause
 */
export function request(url: string | URL, options: RequestOptions = {}): Promise<Answer> {
  const { method = 'GET', headers = {}, body, limitMs = 60_000 } = options;
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(limitMs);
    const fail = (cause: Error) => {
      const why = signal.aborted ? `no complete response within ${limitMs} ms` : cause.message;
      reject(new TestkitError('NO_ANSWER', `${method} ${url}: ${why}`, { cause }));
    };
    const outgoing = httpRequest(url, { method, headers: { ...headers }, agent: false, signal });
    outgoing.on('error', fail);
    outgoing.on('response', (incoming) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.on('error', fail);
      incoming.on('end', () => {
        const whole = Buffer.concat(chunks);
        resolve({
          status: incoming.statusCode ?? 0,
          headers: incoming.headers,
          body: whole,
          text: () => whole.toString('utf8'),
          json: <T>() => JSON.parse(whole.toString('utf8')) as T,
        });
      });
    });
    outgoing.end(body);
  });
}
