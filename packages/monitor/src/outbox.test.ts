import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { firing } from './judge/incidents.ts';
import { Outbox } from './outbox.ts';
import { NEW_STATE, type State } from './state.ts';
import type { Message } from './webhook/message.ts';

const log = { debug() {}, info() {}, warn() {}, error() {} };
const notices = (...texts: string[]) =>
  texts.map((text) => ({ status: 'failed' as const, kind: 'deploy', text }));

/** The webhook responds with these statuses, and then with 200. */
async function setUp(...statuses: number[]) {
  const received: Message[] = [];
  const server = createServer(async (request, response) => {
    received.push((await json(request)) as Message);
    const status = statuses.shift() ?? 200;
    response.writeHead(status, status === 429 ? { 'retry-after': '3600' } : {}).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const store = {
    state: NEW_STATE,
    async update(changes: Partial<State>) {
      this.state = { ...this.state, ...changes };
    },
  };
  const open = (path = '') => {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`;
    const outbox = new Outbox({ app: 'shop', intervalMs: 2, webhook: { url, format: 'json' } }, store, log);
    onTestFinished(() => outbox.close());
    return outbox;
  };
  const delivered = async () => {
    await vi.waitUntil(() => store.state.outbox.length === 0, { timeout: 60_000 });
    return received.map(({ text }) => text).join('');
  };
  return { received, store, open, delivered };
}

it('retries in order, with the same ID', async () => {
  const { received, store, open, delivered } = await setUp(503, 500, 200, 502);
  await open().add(notices('a', 'b', 'c'), {});
  expect(await delivered()).toBe('aaabbc');
  expect(new Set(received.map(({ id }) => id)).size).toBe(3);
  expect(store.state.webhookFailure).toBeUndefined();
});

it('skips a rejected message, and reports the failure', async () => {
  const { store, open, delivered } = await setUp(400, 404);
  await open().add(notices('a', 'b'), {});
  expect(await delivered()).toBe('ab');
  expect(store.state.webhookFailure?.text).toBe(
    'The last request to the webhook URL failed: it responded with 404 Not Found.',
  );
});

it('waits as long as the webhook requests, and keeps the newest hundred messages for its successor', async () => {
  const { received, open, delivered } = await setUp(429);
  const outbox = open();
  await outbox.add(notices('a', 'b'), {});
  await outbox.add(notices(...'c'.repeat(100)), {});
  await outbox.close();
  expect(received).toHaveLength(1);
  open();
  expect(await delivered()).toBe(`a${'c'.repeat(100)}`);
});

it('sends the open problems to a new URL, but not again to the same one', async () => {
  const { store, open, delivered } = await setUp();
  await store.update({
    incidents: [{ key: 'disk', kind: 'disk', text: 'x', resolution: '', since: 0, recovery: 1 }],
  });
  for (const [path, all] of [
    ['one', 'x'],
    ['one', 'x'],
    ['two', 'xx'],
  ]) {
    open(path);
    expect(await delivered()).toBe(all);
  }
});

it('repeats a rejected announcement while its problem is open', async () => {
  const { open, delivered } = await setUp(404, 404);
  const incidents = ['a', 'b'].map((key) => ({
    key,
    kind: key,
    text: key,
    resolution: '',
    since: 0,
    recovery: 1,
  }));
  const outbox = open();
  await outbox.add(incidents.map(firing), { incidents });
  await outbox.add([], { incidents: incidents.slice(1) });
  await outbox.retryRejected();
  await outbox.retryRejected();
  expect(await delivered()).toBe('abb');
});
