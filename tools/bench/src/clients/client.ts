import { once } from 'node:events';
import { request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { Readable } from 'node:stream';
import { connect, type TLSSocket } from 'node:tls';

/** Chromium's receive window for a stream. Node's own 64 KiB would limit every download. */
const WINDOW_BYTES = 6 * 2 ** 20;
const TIMEOUT_MS = 120_000;

/** An HTTPS site on 127.0.0.1. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Transfer {
  /** Default: HTTP/1.1. */
  readonly protocol?: 'HTTP/1.1' | 'HTTP/2';
  readonly path?: string;
  readonly body?: { readonly bytes: number; readonly chunks: Iterable<Buffer> | AsyncIterable<Buffer> };
  /** The client waits for this function before it reads more of the response. */
  onChunk?(chunk: Buffer): unknown;
}

/**
 * Sends one request on a new connection.
 *
 * @returns the time from the TLS handshake to the response's last byte, in ms
 * @throws Error unless the response is successful and complete
 */
export async function transfer({ host, port }: Address, options: Transfer): Promise<number> {
  const from = performance.now();
  const [alpn, send] = options.protocol === 'HTTP/2' ? ['h2', sendHttp2] : ['http/1.1', sendHttp1];
  const socket = connect({
    host: '127.0.0.1',
    port,
    servername: host,
    ALPNProtocols: [alpn],
    rejectUnauthorized: false,
  });
  socket.setNoDelay().setTimeout(TIMEOUT_MS, () => socket.destroy(new Error(`${host} timed out`)));
  try {
    await once(socket, 'secureConnect');
    const { status, response } = await send(socket, host, options);
    if (status !== 200) throw new Error(`${host} responded with ${status}`);
    for await (const chunk of response) await options.onChunk?.(chunk);
    return performance.now() - from;
  } finally {
    socket.destroy();
  }
}

type Started = Promise<{ status: number; response: Readable }>;

async function sendHttp1(socket: TLSSocket, host: string, { path = '/', body }: Transfer): Started {
  const headers = { host, connection: 'keep-alive', ...(body && { 'content-length': body.bytes }) };
  const outgoing = request({ createConnection: () => socket, method: body ? 'POST' : 'GET', path, headers });
  Readable.from(body?.chunks ?? []).pipe(outgoing);
  const [response] = await once(outgoing, 'response');
  // From here on, the response reports a failure.
  outgoing.on('error', () => undefined);
  return { status: response.statusCode, response };
}

async function sendHttp2(socket: TLSSocket, host: string, { path = '/', body }: Transfer): Started {
  const session = connectHttp2(`https://${host}`, {
    createConnection: () => socket,
    settings: { initialWindowSize: WINDOW_BYTES },
    maxSessionMemory: 100,
  });
  await once(session, 'connect');
  session.setLocalWindowSize(2 * WINDOW_BYTES);
  const stream = session.request({
    ':path': path,
    ...(body && { ':method': 'POST', 'content-length': body.bytes }),
  });
  session.on('error', (error) => stream.destroy(error));
  if (body) Readable.from(body.chunks).pipe(stream);
  const [headers] = await once(stream, 'response');
  return { status: headers[':status'], response: stream };
}
