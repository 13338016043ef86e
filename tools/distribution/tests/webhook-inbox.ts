import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type Stage, until } from '@rollcall/testkit';
import { expect } from 'vitest';

/** The part of the URLs that must appear nowhere. */
export const TOKEN = 'webhook-token';

/** A webhook on the engine's bridge, which the CLI, containers and nested hosts all reach. */
export class WebhookInbox {
  /** The status of its responses to messages. */
  status = 200;
  heartbeats = 0;
  /** The kinds of messages that it discards. */
  ignored: readonly string[] = [];
  readonly #unread: string[] = [];
  readonly #server = createServer(async (request, response) => {
    if (request.method === 'GET') {
      this.heartbeats += 1;
      return response.end();
    }
    const message = JSON.parse(await text(request));
    if (this.status === 200 && !this.ignored.includes(message.kind))
      this.#unread.push(`${message.status} ${message.kind}: ${message.text}`);
    return response.writeHead(this.status).end(request.url);
  });

  static async open({ docker }: Stage): Promise<WebhookInbox> {
    const { IPAM } = await docker.getNetwork('bridge').inspect();
    const [{ Subnet = '', Gateway = Subnet.replace(/\d+\/\d+$/, '1') } = {}] = IPAM?.Config ?? [];
    const inbox = new WebhookInbox();
    await once(inbox.#server.listen(0, Gateway).unref(), 'listening');
    return inbox;
  }

  get url(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `http://${address}:${port}/${TOKEN}`;
  }

  /** Waits for these messages, and fails if any other has arrived since the last call. */
  async expect(...patterns: RegExp[]): Promise<void> {
    await until(`${patterns}`, () => this.#unread, { accept: ({ length }) => length >= patterns.length });
    expect(this.#unread.splice(0)).toEqual(patterns.map((each) => expect.stringMatching(each)));
  }

  /** Waits for a message, whichever others arrive. */
  async find(pattern: RegExp): Promise<void> {
    await until(`${pattern}`, () => this.#unread, {
      accept: (all) => all.some((each) => pattern.test(each)),
    });
  }

  /** Waits for enough of the monitor's checks to report an outage, as counted by its heartbeats. */
  async expectSilence(): Promise<void> {
    const before = this.heartbeats;
    await until('two heartbeats', () => this.heartbeats >= before + 2);
    await this.expect();
  }
}
