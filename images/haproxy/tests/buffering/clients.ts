import { once } from 'node:events';
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { type Balancer, until } from '@rollcall/testkit';

/** Begins a request for `HOST/PATH`. */
export function begin(ha: Balancer, method: string, target: string, headers: OutgoingHttpHeaders = {}) {
  const { host, pathname, search } = new URL(`http://${target}`);
  const outgoing = request(`${ha.url}${pathname}${search}`, {
    method,
    headers: { host, ...headers },
    agent: false,
  });
  const response = once(outgoing, 'response').then(([incoming]) => incoming as IncomingMessage);
  // Errors are reported to those who await the response.
  response.catch(() => undefined);
  outgoing.on('error', () => undefined).flushHeaders();
  return { outgoing, response };
}

/** Sends all of a POST but its last byte. @returns a function that completes it, and resolves with the response's body */
export function stalledUpload(ha: Balancer, target: string, bytes: number): () => Promise<string> {
  const { outgoing, response } = begin(ha, 'POST', target, { 'content-length': bytes });
  outgoing.write(Buffer.alloc(bytes - 1));
  return async () => {
    outgoing.end('.');
    return await text(await response);
  };
}

/** Receives only the headers of a response. @returns a function that reads the body, and resolves with its size */
export async function stalledDownload(ha: Balancer, target: string): Promise<() => Promise<number>> {
  const { outgoing, response } = begin(ha, 'GET', target);
  outgoing.end();
  const incoming = await response;
  return async () => {
    let bytes = 0;
    for await (const chunk of incoming) bytes += chunk.length;
    return bytes;
  };
}

/** Waits until HAProxy has this many streams with a field such as `fe=clients`. */
export async function untilStreams(ha: Balancer, field: string, count: number): Promise<void> {
  await until(`${count} streams with ${field}`, () => ha.runtime('show sess'), {
    accept: (sessions) => sessions.split(` ${field} `).length - 1 === count,
  });
}
