import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rollcall/testkit';
import { expect } from 'vitest';

const PAUSE_MS = 100;
const TIMEOUT_MS = 60_000;

/** Maps URLs to the body of their response. */
export type Sites = Readonly<Record<string, string | RegExp>>;

/** The clients of a server whose web ports are published on this machine's loopback address. */
export class Visitors {
  readonly #portFor: (standardPort: 80 | 443) => number;

  constructor(portFor: (standardPort: 80 | 443) => number) {
    this.#portFor = portFor;
  }

  /** @returns the body of a response with status 200; otherwise the status or the error */
  async get(address: string, options: https.RequestOptions = {}): Promise<string> {
    const { protocol, host, pathname } = new URL(address);
    const isSecure = protocol === 'https:';
    const request = (isSecure ? https : http).get({
      host: '127.0.0.1',
      port: this.#portFor(isSecure ? 443 : 80),
      path: pathname,
      headers: { host },
      agent: false,
      rejectUnauthorized: false,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...options,
    });
    try {
      const [response] = (await once(
        request.on('error', () => {}),
        'response',
      )) as [IncomingMessage];
      const body = await text(response);
      return response.statusCode === 200 ? body : `status ${response.statusCode}`;
    } catch (error) {
      return String(error);
    }
  }

  async untilServed(sites: Sites): Promise<void> {
    for (const [url, body] of Object.entries(sites))
      await until(url, () => this.get(url), { accept: (found) => matches(found, body), limitMs: 180_000 });
  }

  /** Requests the sites during an action, on new and on kept connections, and expects every response to be right. */
  async during<T>(sites: Sites, action: () => Promise<T>): Promise<T> {
    const wrong: string[] = [];
    let isOver = false;
    const visiting = Object.entries(sites).flatMap(([url, body]) =>
      [false, true].map(async (keepAlive) => {
        const agent = new (url.startsWith('https') ? https : http).Agent({ keepAlive });
        while (!isOver) {
          const found = await this.get(url, { agent });
          if (!matches(found, body))
            wrong.push(`${new Date().toISOString()} ${url}${keepAlive ? ' (kept)' : ''}: ${found}`);
          await sleep(PAUSE_MS);
        }
        agent.destroy();
      }),
    );
    try {
      return await action();
    } finally {
      isOver = true;
      await Promise.all(visiting);
      expect.soft(wrong).toEqual([]);
    }
  }

  /** Sends HTTP requests one after the other, and expects them to share one connection. */
  async onOneConnection(urls: readonly string[]): Promise<string[]> {
    const sockets = new Set<unknown>();
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1 }).on('free', (each) => sockets.add(each));
    const bodies = await Promise.all(urls.map((url) => this.get(url, { agent })));
    agent.destroy();
    expect(sockets.size).toBe(1);
    return bodies;
  }
}

function matches(found: string, body: string | RegExp): boolean {
  return typeof body === 'string' ? found === body : body.test(found);
}
