import { once } from 'node:events';
import type { OutgoingHttpHeaders } from 'node:http';
import { createServer, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { deriveIdentity, LocalIssuer } from '@rollcall/certificates';
import type { AcmeServer } from '@rollcall/testkit';

export interface AcmeCall {
  readonly path: string;
  /** The decoded payload of a signed request. */
  readonly payload: string;
}

export interface Reply {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string;
}

/** Returns the reply to a call. `forward` passes the call to the CA. */
export type Fault = (call: AcmeCall, forward: () => Promise<Reply>) => Promise<Reply>;

const localCa = new LocalIssuer(deriveIdentity(Buffer.alloc(32)).localCaKey);

/** A reverse proxy in front of Pebble that produces the failures of other CAs, which Pebble cannot be driven to. */
export class FaultyProxy {
  fault: Fault | undefined;
  readonly calls: AcmeCall[] = [];
  readonly ca = localCa.createRoot();
  readonly #server: Server;

  static async start(acme: AcmeServer): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(acme, await localCa.issue({ host: 'localhost' }));
    await once(proxy.#server.listen(0, 'localhost'), 'listening');
    return proxy;
  }

  private constructor(acme: AcmeServer, pem: string) {
    this.#server = createServer({ key: pem, cert: pem }, async (incoming, outgoing) => {
      const { method, url: path = '', headers } = incoming;
      const body = await text(incoming);
      const call = { path, payload: body && Buffer.from(JSON.parse(body).payload, 'base64url').toString() };
      // Pebble builds its URLs from the Host header, so they all lead through this proxy.
      const target = { host: '127.0.0.1', port: acme.port, servername: 'acme.rollcall.test', ca: acme.ca };
      const forward = async (): Promise<Reply> => {
        const [response] = await once(request({ ...target, method, path, headers }).end(body), 'response');
        const { 'content-length': _, ...kept } = response.headers;
        return { status: response.statusCode, headers: kept, body: await text(response) };
      };
      this.calls.push(call);
      const reply = await (this.fault?.(call, forward) ?? forward());
      outgoing.writeHead(reply.status, reply.headers).end(reply.body);
    });
  }

  get directory(): string {
    return `https://localhost:${(this.#server.address() as AddressInfo).port}/dir`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}
