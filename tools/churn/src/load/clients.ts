import { createHash } from 'node:crypto';
import { Agent } from 'node:http';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { OPCODE, Websocket } from '@rollcall/testkit/websocket';
import { between, type Random } from '../random.ts';
import { type Answered, BrokenExchange, exchange, LIMIT_MS } from './exchange.ts';
import { KINDS, type Kind, type RequestRecord } from './record.ts';

/** The response was complete but incorrect. */
class WrongResponse extends Error {}

interface Client {
  readonly url: string;
  readonly random: Random;
  /** The pool of keep-alive connections. */
  readonly agent: Agent;
  readonly cookies: Map<string, string>;
}

const STICKY_CLIENTS = 20;
/**
 * Shorter than HAProxy's keep-alive timeout, so that the client closes first and never reuses a closing
 * connection.
 */
const IDLE_MS = 2_000;

/**
 * Sends requests of every kind and validates the responses. Each request simulates a new client, except for
 * sticky requests, which share a small pool of clients. A client's number selects the URL that it tries
 * first.
 */
export class Clients {
  readonly #urls: readonly [string, ...string[]];
  readonly #random: Random;
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS });
  readonly #cookies = Array.from({ length: STICKY_CLIENTS }, () => new Map<string, string>());

  constructor(urls: readonly [string, ...string[]], random: Random) {
    this.#urls = urls;
    this.#random = random;
  }

  /** Sends one request, including retries, and returns its outcome. It never rejects. */
  async send(id: number, kind: Kind): Promise<RequestRecord> {
    const sentAt = Date.now();
    const number = kind === 'sticky' ? between(this.#random, 0, STICKY_CLIENTS - 1) : id;
    const cookies = this.#cookies[number] ?? new Map();
    const urlAfter = (repeats: number) => this.#urls[(number + repeats) % this.#urls.length] ?? this.#urls[0];
    const repeated: string[] = [];
    const ended = (outcome: RequestRecord['outcome'], rest: object): RequestRecord => ({
      id,
      kind,
      sentAt,
      endedAt: Date.now(),
      outcome,
      ...(repeated.length > 0 && { repeated: repeated.join('; ') }),
      ...((outcome === 'lost' || repeated.length > 0) && { to: urlAfter(0) }),
      ...rest,
    });
    for (;;) {
      try {
        const client = { url: urlAfter(repeated.length), random: this.#random, agent: this.#agent, cookies };
        const node = await SEND[kind](client);
        return ended('right', { ...(node !== undefined && { node }) });
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        // Try each URL once and then the first again, because the last attempt may have hit another
        // disturbance.
        const mayRepeat =
          KINDS[kind].repeatable && error instanceof BrokenExchange && repeated.length < this.#urls.length;
        if (!mayRepeat) return ended('lost', { why });
        repeated.push(why);
      }
    }
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** Sends and validates each kind of request. Returns the node's name if the response includes it. */
const SEND: Record<Kind, (client: Client) => Promise<string | undefined>> = {
  get: async ({ url, agent }) => hostIn(await exchange(url, { agent })),
  'get-fresh': async ({ url }) => hostIn(await exchange(url)),
  async sticky({ url, agent, cookies }) {
    const cookie = [...cookies].map(([name, value]) => `${name}=${value}`).join('; ');
    const response = await exchange(url, { agent, headers: cookie === '' ? {} : { cookie } });
    for (const given of response.headers['set-cookie'] ?? []) {
      const [, name, value] = /^([^=;]*)=([^;]*)/.exec(given) ?? [];
      if (name !== undefined && value !== undefined) cookies.set(name, value);
    }
    return hostIn(response);
  },
  slow: async ({ url, random }) => hostIn(await exchange(`${url}/slow?ms=${between(random, 100, 1_500)}`)),
  async download({ url, random }) {
    const bytes = between(random, 1_000_000, 4_000_000);
    const { body } = expectOk(await exchange(`${url}/download?bytes=${bytes}`));
    if (body.length !== bytes) throw new WrongResponse(`${body.length} bytes instead of ${bytes}`);
    return undefined;
  },
  async events({ url, random }) {
    const count = between(random, 3, 12);
    const { body } = expectOk(await exchange(`${url}/events?count=${count}`));
    const events = [...body.toString('utf8').matchAll(/^data: (.*)$/gm)];
    if (events.length !== count) throw new WrongResponse(`${events.length} events instead of ${count}`);
    return undefined;
  },
  post: ({ url, random, agent }) => post(url, bytesOf(random, between(random, 1, 64 * 1024)), agent),
  'post-fresh': ({ url, random }) => post(url, bytesOf(random, between(random, 1, 64 * 1024))),
  async upload({ url, random }) {
    const parts = Array.from({ length: 8 }, () => bytesOf(random, 8 * 1024));
    const whole = Buffer.concat(parts);
    const slowly = async function* () {
      for (const part of parts) {
        yield part;
        await pause(50);
      }
    };
    const headers = { 'content-length': String(whole.length) };
    const body = Readable.from(slowly());
    return expectEcho(await exchange(`${url}/echo`, { method: 'POST', headers, body }), whole);
  },
  async websocket({ url, random }) {
    const socket = await Websocket.open(new URL('/ws', url), { limitMs: LIMIT_MS }).catch((cause) => {
      throw new BrokenExchange(`${cause.code ?? cause.message} while opening`, { cause });
    });
    try {
      for (let count = 0; count < 5; count += 1) {
        const text = `message ${count} ${random()}`;
        socket.send(OPCODE.text, Buffer.from(text));
        const echo = await socket.receive();
        if (echo?.opcode !== OPCODE.text) throw new BrokenExchange(`closed after ${count} messages`);
        if (echo.payload.toString() !== text) throw new WrongResponse(`the echo of message ${count} differs`);
        await pause(200);
      }
      socket.send(OPCODE.close, Buffer.alloc(0));
      await socket.receive();
    } finally {
      socket.close();
    }
    return undefined;
  },
};

async function post(url: string, body: Buffer, agent?: Agent): Promise<string> {
  return expectEcho(await exchange(`${url}/echo`, { method: 'POST', body, ...(agent && { agent }) }), body);
}

function expectOk(response: Answered): Answered {
  if (response.status !== 200) throw new WrongResponse(`status ${response.status}`);
  return response;
}

function hostIn(response: Answered): string {
  const { host } = jsonIn(response);
  if (typeof host !== 'string') throw new WrongResponse('a response without a host');
  return host;
}

function expectEcho(response: Answered, body: Buffer): string {
  const { bytes, sha256 } = jsonIn(response);
  if (bytes !== body.length || sha256 !== createHash('sha256').update(body).digest('hex')) {
    throw new WrongResponse(`the body differs: ${bytes} of ${body.length} bytes arrived`);
  }
  return hostIn(response);
}

function jsonIn(response: Answered): Record<string, unknown> {
  const text = expectOk(response).body.toString('utf8');
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new WrongResponse(`expected JSON, got "${text.slice(0, 60)}"`, { cause });
  }
}

function bytesOf(random: Random, length: number): Buffer {
  return Buffer.alloc(length, Math.floor(random() * 2 ** 32).toString(36) || '0');
}
