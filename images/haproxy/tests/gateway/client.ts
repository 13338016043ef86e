import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https, { type RequestOptions } from 'node:https';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import type { TestContainer } from '@rollcall/testkit';
import { HOLDER_PORT } from './server.ts';

const ANY_CERTIFICATE = { rejectUnauthorized: false, secureContext: createSecureContext() };

/** Sends every URL to the public port holders, and never repeats a request. */
export class Client {
  readonly #holders: Readonly<Record<'http' | 'https', TestContainer>>;

  constructor(holders: Record<'http' | 'https', TestContainer>) {
    this.#holders = holders;
  }

  connect(scheme: 'http' | 'https'): Socket {
    return connect(HOLDER_PORT, this.#holders[scheme].address);
  }

  start(url: string, options: RequestOptions = {}): http.ClientRequest {
    const { protocol, host, pathname: path } = new URL(url);
    const scheme = protocol === 'https:' ? 'https' : 'http';
    const target = { host: this.#holders[scheme].address, port: HOLDER_PORT, path, servername: host };
    return { http, https }[scheme].request({
      ...target,
      ...ANY_CERTIFICATE,
      agent: false,
      ...options,
      headers: { host, ...options.headers },
    });
  }

  /** The outcome is the name of the app, or a status other than 200. */
  async post(url: string, options: RequestOptions = {}) {
    const outgoing = this.start(url, { method: 'POST', ...options });
    const [response] = (await once(outgoing.end('order'), 'response')) as [IncomingMessage];
    const body = await text(response);
    const outcome = response.statusCode === 200 ? body : String(response.statusCode);
    return { outcome, headers: response.headers, isReused: outgoing.reusedSocket };
  }

  outcome(url: string, options?: RequestOptions): Promise<string> {
    return this.post(url, options).then(({ outcome }) => outcome, String);
  }

  /** Upgrades a connection, as for a WebSocket. @returns a function that closes it and reports whether it still worked */
  async upgrade(url: string): Promise<() => Promise<boolean>> {
    const outgoing = this.start(url, { headers: { connection: 'upgrade', upgrade: 'echo' } });
    const socket: Socket = (await once(outgoing.end(), 'upgrade'))[1];
    const first = socket[Symbol.asyncIterator]()
      .next()
      .then(({ value }) => String(value), String);
    return async () => {
      socket.write('ping');
      return (await first.finally(() => socket.destroy())) === 'ping';
    };
  }

  /** The distinct outcomes for an app's hosts, over HTTP and HTTPS, on new and on kept connections. */
  async outcomesDuring(app: string, change: () => Promise<unknown>): Promise<string[]> {
    const outcomes = new Set<string>();
    let isOver = false;
    const send = async (url: string, agent: http.Agent) => {
      while (!isOver) {
        outcomes.add(await this.outcome(url, { agent }));
        await pause(20);
      }
      agent.destroy();
    };
    const senders = [false, true].flatMap((keepAlive) => [
      send(`http://${app}.test`, new http.Agent({ keepAlive })),
      send(`https://${app}.localhost`, new https.Agent({ keepAlive })),
    ]);
    await change().finally(() => {
      isOver = true;
    });
    await Promise.all(senders);
    return [...outcomes];
  }
}
