import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { type Balancer, until } from '@rollcall/testkit';

/** An upload that stays in flight on a specific node until the caller completes it. */
export interface HeldUpload {
  /** Completes the upload. @returns the response's status and body */
  end(): Promise<string>;
  /** Aborts the upload without waiting for a response. */
  abandon(): void;
}

/** Obtains the node's sticky cookie, and starts an upload with it. */
export async function holdUpload(ha: Balancer, node: string): Promise<HeldUpload> {
  const cookie = await until(`a cookie of ${node}`, async () => {
    const response = await ha.get();
    if (response.json<{ host: string }>().host !== node) return undefined;
    return (response.headers['set-cookie'] ?? []).map((line) => line.split(';')[0]).join('; ');
  });
  const outgoing = request(`${ha.url}/echo`, { method: 'POST', headers: { cookie }, agent: false });
  const response = once(outgoing, 'response').then(
    async ([incoming]) => `${incoming.statusCode} ${await text(incoming)}`,
  );
  // Prevent an unhandled rejection. `end()` reports the error.
  response.catch(() => undefined);
  outgoing.on('error', () => undefined);
  outgoing.write('half of it, ');
  await until(`a request in flight in ${node}`, async () =>
    (await ha.stats()).some(({ server, current }) => server === node && current > 0),
  );
  return {
    end: async () => {
      outgoing.end('and the other half');
      return await response;
    },
    abandon: () => void outgoing.destroy(),
  };
}
