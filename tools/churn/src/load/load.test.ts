import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@rollcall/testkit';
import { afterEach, describe, expect, it } from 'vitest';
import { seeded } from '../random.ts';
import { Clients } from './clients.ts';
import { Load } from './load.ts';
import type { Kind, RequestRecord } from './record.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  servers.push(server);
  await until('the server', () => server.listening);
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const hello: RequestListener = (_request, response) => response.end('{"host":"s1"}');
const broken: RequestListener = (request) => request.socket.destroy();

describe('clients', () => {
  /** Sends some requests, one after the other. */
  async function send(kind: Kind, count: number, ...listeners: RequestListener[]) {
    const [first = '', ...others] = await Promise.all(listeners.map(serve));
    const clients = new Clients([first, ...others], seeded(1));
    const records: RequestRecord[] = [];
    for (let id = 0; id < count; id += 1) records.push(await clients.send(id, kind));
    clients.close();
    return { records, urls: [first, ...others] };
  }

  it.each<[string, Kind, RequestListener, string]>([
    ['an error status', 'get', (_, response) => response.writeHead(503).end(), 'status 503'],
    [
      'a wrong answer',
      'sticky',
      (_, response) => response.end('<p>hi</p>'),
      'expected JSON, got "<p>hi</p>"',
    ],
    [
      'a changed body',
      'post',
      (_, response) => response.end('{"bytes":3,"sha256":"x"}'),
      'the body differs: 3 of ',
    ],
    [
      'a download that is cut short',
      'download',
      (_, response) => {
        response.writeHead(200, { 'content-length': 1_000 });
        response.write('x'.repeat(10), () => response.destroy());
      },
      'ECONNRESET after 10 bytes of the response',
    ],
  ])('count %s as lost, and report why', async (_, kind, listener, why) => {
    const { records } = await send(kind, 1, listener);
    expect(records[0]).toMatchObject({ outcome: 'lost', why: expect.stringContaining(why) });
  });

  it('start at one balancer after the other, and go to the next when one breaks', async () => {
    const { records, urls } = await send('get-fresh', 4, broken, hello);
    expect(records.map(({ outcome, repeated, to }) => [outcome, repeated, to])).toEqual([
      ['right', 'ECONNRESET before a response', urls[0]],
      ['right', undefined, undefined],
      ['right', 'ECONNRESET before a response', urls[0]],
      ['right', undefined, undefined],
    ]);
  });

  it('try each balancer, and the first once more, before they give up', async () => {
    const tried: number[] = [];
    const failing = [0, 1].map(
      (index): RequestListener =>
        (request, response) => {
          tried.push(index);
          broken(request, response);
        },
    );
    const { records } = await send('get-fresh', 1, ...failing);
    expect(records[0]).toMatchObject({ outcome: 'lost', why: 'ECONNRESET before a response' });
    expect(tried).toEqual([0, 1, 0]);
  });

  it('never repeat a POST', async () => {
    const { records } = await send('post-fresh', 1, broken, hello);
    expect(records[0]).toMatchObject({ outcome: 'lost', why: expect.stringMatching(/before a response$/) });
    expect(records[0]).not.toHaveProperty('repeated');
  });

  it('with a cookie stay at their first balancer', async () => {
    const clientsOf = [new Set<string>(), new Set<string>()];
    let given = 0;
    const listeners = clientsOf.map(
      (clients): RequestListener =>
        (request, response) => {
          const { cookie } = request.headers;
          if (cookie) clients.add(cookie);
          else response.setHeader('set-cookie', `client=${given++}; path=/`);
          hello(request, response);
        },
    );
    await send('sticky', 100, ...listeners);
    const [first = new Set(), second = new Set()] = clientsOf;
    expect([first.size > 0, second.size > 0]).toEqual([true, true]);
    expect([...first].filter((client) => second.has(client))).toEqual([]);
  });
});

it('sends on schedule while a response is outstanding, and accounts for every request', async () => {
  let received = 0;
  let answerFirst = () => {};
  const url = await serve((request, response) => {
    received += 1;
    if (received === 11) answerFirst();
    if (received === 1) answerFirst = () => hello(request, response);
    else hello(request, response);
  });
  const load = await Load.start({ urls: [url], rate: 200, seed: 1, mix: { 'get-fresh': 1 } });
  await until('20 requests', () => load.ledger.size >= 20);
  const { ledger, lag } = await load.stop();
  const records = [...ledger].sort((one, other) => one.id - other.id);
  expect(records.map(({ id, outcome, node }) => [id, outcome, node])).toEqual(
    Array.from({ length: received }, (_, id) => [id, 'right', 's1']),
  );
  expect(lag.max).toBeGreaterThanOrEqual(lag.p99);
});

it('gives the error of a sender that died to whoever stops the load', async () => {
  const load = await Load.start({ urls: ['http://127.0.0.1'], rate: 1, seed: 1, mix: {} });
  await expect(load.stop()).rejects.toThrow(/exited with 1: .*the request mix is empty/s);
});
