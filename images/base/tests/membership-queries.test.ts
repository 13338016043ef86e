import { type Cluster, defineQuery, drainQuery, idleQuery } from '@rollcall/membership';
import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it, test } from 'vitest';
import { backend, untilAlive } from './members.ts';
import { SerfAgents } from './serf-agents.ts';

const NAMES = ['a', 'b', 'c'] as const;
const timeoutMs = 20_000;
const leaving = { node: 'c', boot: 'first' };

let agents: SerfAgents;
let clusters: Record<(typeof NAMES)[number], Cluster>;

beforeAll(async () => {
  agents = await SerfAgents.open('membership-queries', { a: {}, b: {}, c: {} });
  await agents.start(...NAMES);
  const cluster = (name: string, port: number) =>
    agents.cluster(name, { seeds: [agents.gossipAddress('a')], tags: backend(port) });
  clusters = { a: cluster('a', 1), b: cluster('b', 2), c: cluster('c', 3) };
  for (const each of Object.values(clusters)) await untilAlive(each, NAMES);
});

afterAll(async () => {
  await agents?.close();
});

/** Each test needs its own query, because a query's handler cannot be replaced. */
function drainNamed(name: string) {
  return defineQuery({ ...drainQuery, name });
}

const applied = (inFlight: number) => ({ applied: true, inFlight });

test('a query reaches the named nodes only; the asking node can be one of them', async () => {
  const asked: string[] = [];
  for (const name of NAMES) {
    clusters[name].queries.answer(drainQuery, async (payload, { from }) => {
      asked.push(`${name} by ${from}: ${payload.node} ${payload.boot}`);
      return { applied: true, inFlight: name.charCodeAt(0) };
    });
  }
  const result = await clusters.a.queries.ask(drainQuery, leaving, { nodes: ['a', 'b'], timeoutMs });
  expect(result.answers.get('a')).toEqual({ applied: true, inFlight: 97 });
  expect(result.answers.get('b')).toEqual({ applied: true, inFlight: 98 });
  expect(result.refused.size + result.missing.length).toBe(0);
  expect(asked.sort()).toEqual(['a by a: c first', 'b by a: c first']);
});

test('a query ends when the last named node has answered', async () => {
  const ends: (() => void)[] = [];
  clusters.a.queries.answer(idleQuery, async () => ({ idle: true, inFlight: 0 }));
  clusters.b.queries.answer(
    idleQuery,
    () => new Promise((resolve) => ends.push(() => resolve({ idle: true, inFlight: 0 }))),
  );
  const asking = clusters.c.queries.ask(idleQuery, leaving, { nodes: ['a', 'b'], timeoutMs });
  await until('b to be asked', () => ends.length > 0);
  for (const end of ends) end();
  expect([...(await asking).answers.keys()].sort()).toEqual(['a', 'b']);
});

test('a query to no nodes ends at once', async () => {
  const result = await clusters.a.queries.ask(drainQuery, leaving, { nodes: [], timeoutMs });
  expect(result).toEqual({ answers: new Map(), refused: new Map(), missing: [] });
});

test('an invalid answer is reported as a rejection with the reason', async () => {
  const query = drainNamed('shape');
  clusters.b.queries.answer(query, async () => ({ applied: 'yes', inFlight: 0 }) as never);
  const result = await clusters.a.queries.ask(query, leaving, { nodes: ['b'], timeoutMs });
  expect(result.refused).toEqual(new Map([['b', 'answer "applied" must be boolean, but is "yes"']]));
});

test('an invalid payload is not sent', async () => {
  const asking = clusters.a.queries.ask(drainNamed('unsent'), { node: 5, boot: '' } as never, { timeoutMs });
  await expect(asking).rejects.toMatchObject({ code: 'QUERY_INVALID' });
});

test.each([
  ['not JSON', Buffer.from([0xff, 0x00])],
  ['no envelope', Buffer.from('[]')],
  ['an invalid question', Buffer.from('{"from":"a","nonce":"1","limitMs":5,"ask":{"node":5}}')],
  [
    'an invalid node name',
    Buffer.from('{"from":"}}{{","nonce":"1","limitMs":5,"ask":{"node":"c","boot":"x"}}'),
  ],
])('a query from another program with %s is not answered, and later queries are', async (fault, Payload) => {
  const query = drainNamed(`invalid: ${fault}`);
  clusters.b.queries.answer(query, async () => applied(0));
  const client = await agents.client('a');
  const seen: string[] = [];
  const filters = { FilterNodes: ['b'], RequestAck: true, RelayFactor: 0 };
  await client.query({ ...filters, Timeout: 1.5e9, Name: query.name, Payload }, ({ Type }) =>
    seen.push(Type),
  );
  await until('its deadline', () => seen.includes('done'));
  expect(seen).not.toContain('response');
  const result = await clusters.a.queries.ask(query, leaving, { nodes: ['b'], timeoutMs });
  expect(result.answers.size).toBe(1);
});

test('a query without named nodes collects answers until the condition is met', async () => {
  const query = drainNamed('enough');
  for (const name of NAMES) clusters[name].queries.answer(query, async () => applied(0));
  const result = await clusters.a.queries.ask(query, leaving, { timeoutMs, until: (all) => all.size === 3 });
  expect([...result.answers.keys()].sort()).toEqual(['a', 'b', 'c']);
});

test('a question or an answer that does not fit into a packet is reported', async () => {
  const query = drainNamed('long');
  clusters.b.queries.answer(query, async ({ node }) => ({ ...applied(0), padding: 'x'.repeat(1_100), node }));
  const asking = (bytes: number) =>
    clusters.a.queries.ask(query, { node: 'x'.repeat(bytes), boot: '' }, { nodes: ['b'], timeoutMs });
  await expect(asking(1_100)).rejects.toMatchObject({ code: 'QUERY_TOO_LONG' });
  const { refused } = await asking(750);
  expect(refused.get('b')).toMatch(/^its answer of \d+ bytes does not fit in one packet$/);
});

test('a query can be aborted', async () => {
  const query = drainNamed('stopped');
  const stop = new AbortController();
  const ask = () => clusters.a.queries.ask(query, leaving, { timeoutMs, signal: stop.signal });
  const asking = ask();
  stop.abort(new Error('aborted by the test'));
  await expect(asking).rejects.toThrow('aborted by the test');
  await expect(ask()).rejects.toThrow('aborted by the test');
});

test('an error in the condition rejects the query, and later queries work', async () => {
  const query = drainNamed('thrown');
  clusters.b.queries.answer(query, async () => applied(0));
  const until = () => {
    throw new Error('a bug in the condition');
  };
  await expect(clusters.a.queries.ask(query, leaving, { timeoutMs, until })).rejects.toThrow(
    'a bug in the condition',
  );
  expect((await clusters.a.queries.ask(query, leaving, { nodes: ['b'], timeoutMs })).answers.size).toBe(1);
});

test('a second handler for a query is rejected', () => {
  const query = drainNamed('twice');
  const answer = () => clusters.a.queries.answer(query, async () => applied(0));
  answer();
  expect(answer).toThrow(expect.objectContaining({ code: 'QUERY_ANSWERED_TWICE' }));
});

// These tests run concurrently because each waits for its query's deadline.
describe.concurrent('at the deadline', () => {
  it('an error in a handler is reported as a rejection, a node without an answer as missing', async () => {
    const query = drainNamed('refused');
    clusters.b.queries.answer(query, async ({ node }) => {
      throw new Error(`no ${node} here`);
    });
    const nodes = ['b', 'c', 'unknown'];
    const result = await clusters.a.queries.ask(query, leaving, { nodes, timeoutMs });
    expect(result.refused).toEqual(new Map([['b', 'no c here']]));
    expect(result.missing).toEqual(['c', 'unknown']);
  });

  it('a handler is signalled at the deadline, and its late answer is dropped', async () => {
    const query = drainNamed('late');
    // The handler's deadline can pass before or after the asker's.
    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    let answered = false;
    clusters.b.queries.answer(query, async (_payload, { signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      await released;
      answered = true;
      return applied(0);
    });
    const { missing } = await clusters.a.queries.ask(query, leaving, { nodes: ['b'], timeoutMs });
    expect(missing).toEqual(['b']);
    release();
    await until('the late answer', () => answered);
    const next = drainNamed('after it');
    clusters.b.queries.answer(next, async () => applied(0));
    expect((await clusters.a.queries.ask(next, leaving, { nodes: ['b'], timeoutMs })).answers.size).toBe(1);
  });
});
