import { once } from 'node:events';
import fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Answerer } from './answerer.ts';
import { ask, type SendQuery } from './ask.ts';
import { Cluster } from './cluster.ts';
import { directQueryLine, parseDirectQuery } from './direct-query.ts';
import { sealAnswer, sealAsk } from './envelope.ts';
import { FakeAgent } from './fake-agent.ts';
import { IdentityServer } from './identity.ts';
import { drainQuery } from './query.ts';
import type { MemberRecord, QueryRecord } from './wire.ts';

const log = { debug() {}, info() {}, warn() {}, error() {} };
const NODE = { node: 's1', boot: 'b1' };
const APPLIED = { applied: true, inFlight: 3 };

const member = (Name: string, Port = 7946): MemberRecord => ({
  Name,
  Addr: Uint8Array.of(127, 0, 0, 1),
  Port,
  Tags: {},
  Status: 'alive',
});
const MEMBERS = [member('ha'), member('s1'), { ...member('s3'), Status: 'left' }];
const drain = (nonce = '1', from = 's1') => ({
  to: 'ha',
  Name: 'drain',
  Payload: sealAsk({ from, nonce, limitMs: 60_000, ask: NODE }),
});

/** A balancer whose agent loses every query. */
async function openBalancer() {
  const agent = await FakeAgent.listen(({ command, seq }, connection) =>
    connection.reply(seq, command === 'members' ? { Members: MEMBERS } : undefined),
  );
  const cluster = Cluster.open({
    node: 'ha',
    rpc: agent.rpc,
    seeds: [],
    isReachable: async () => false,
    log,
  });
  onTestFinished(() => cluster.close().then(() => agent.close()));
  await once(cluster, 'view');
  const handler = vi.fn(async () => APPLIED);
  cluster.queries.answer(drainQuery, handler);
  cluster.queries.answer({ ...drainQuery, name: 'secret', isDirect: false }, handler);
  return { agent, cluster, handler };
}

async function askAt(onQuery: IdentityServer['onQuery'], send: SendQuery) {
  const server = await IdentityServer.listen({ name: 'ha', boot: 'b0' }, 0);
  server.onQuery = onQuery;
  const records = [member('ha', server.port + 100)];
  return await ask({ self: 's1', records, send, log }, drainQuery, NODE, {
    nodes: ['ha'],
    timeoutMs: 60_000,
  });
}

test('a drain is answered although gossip has lost it', async () => {
  const { cluster } = await openBalancer();
  const { answers } = await askAt(
    (query, from) => cluster.takeQuery(query, from),
    async () => {},
  );
  expect(answers.get('ha')).toEqual(APPLIED);
});

test('gossip still answers when the direct connection is declined', async () => {
  let deliver = (_record: QueryRecord) => {};
  const decline = async () =>
    void setImmediate(deliver, { Type: 'response', From: 'ha', Payload: Buffer.from(sealAnswer(APPLIED)) });
  const { answers, refused } = await askAt(decline, async (_body, _signal, onRecord) => {
    deliver = onRecord;
  });
  expect([answers.get('ha'), refused.size]).toEqual([APPLIED, 0]);
});

test.each([
  ['from another address', drain(), '127.0.0.2'],
  ['from an unknown node', drain('1', 's2'), '127.0.0.1'],
  ['from a node that has left', drain('1', 's3'), '127.0.0.1'],
  ['for an earlier holder of the address', { ...drain(), to: 'old' }, '127.0.0.1'],
  ['that requires gossip', { ...drain(), Name: 'secret' }, '127.0.0.1'],
  ['that is not JSON', { ...drain(), Payload: Buffer.from('{') }, '127.0.0.1'],
])('a direct query %s is ignored', async (_what, query, address) => {
  const { cluster, handler } = await openBalancer();
  expect(await cluster.takeQuery(query, address)).toBeUndefined();
  expect(handler).not.toHaveBeenCalled();
});

test('a balancer that loses its agent does not confirm a drain', async () => {
  const { agent, cluster } = await openBalancer();
  agent.down();
  expect(await cluster.takeQuery(drain(), '127.0.0.1')).toBeUndefined();
});

test('the gossiped copy gets the same answer, and does not drain the node again', async () => {
  const answerer = new Answerer(log);
  const handler = vi.fn(async () => APPLIED);
  const respond = vi.fn(async () => {});
  answerer.answer(drainQuery, handler);
  const first = await answerer.answerDirect(drain(), () => true);
  await answerer.deliver(drain(), respond);
  expect(respond).toHaveBeenCalledWith(first);
  expect(handler).toHaveBeenCalledTimes(1);
  await answerer.deliver(drain('2'), respond);
  expect(handler).toHaveBeenCalledTimes(2);
});

test('any query survives a round trip, and a truncated line is rejected', () => {
  const name = fc.stringMatching(/^[\w.-]{1,63}$/);
  const Payload = fc
    .uint8Array({ minLength: 1, maxLength: 1024, size: 'max' })
    .map((bytes) => Buffer.from(bytes));
  const property = fc.property(fc.record({ to: name, Name: name, Payload }), fc.nat(), (query, cut) => {
    const line = directQueryLine(query);
    expect(parseDirectQuery(line)).toEqual(query);
    expect(parseDirectQuery(line.slice(0, cut % line.length))).toBeUndefined();
  });
  fc.assert(property);
});
