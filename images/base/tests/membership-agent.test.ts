import { encodeTags, generateGossipKey, SerfClient } from '@rollcall/membership';
import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { backend } from './members.ts';
import { SerfAgents } from './serf-agents.ts';

const key = generateGossipKey();
let agents: SerfAgents;

beforeAll(async () => {
  const withKey = { settings: { key } };
  agents = await SerfAgents.open('membership-agent', {
    a: { serf: { tags: { color: 'red' } } },
    b: { serf: { tags: { color: 'blue' } } },
    left: {},
    failed: {},
    key: withKey,
    keyToo: withKey,
    outside: { settings: { advertise: '192.0.2.7:9' } },
  });
  await agents.start('a', 'b', 'left', 'failed', 'key', 'keyToo', 'outside');
  const a = await agents.client('a');
  await a.join(['b', 'left', 'failed'].map((name) => agents.gossipAddress(name)));
});

afterAll(async () => {
  await agents?.close();
});

async function statusOf(client: SerfClient, name: string): Promise<string | undefined> {
  return (await client.members()).find(({ Name }) => Name === name)?.Status;
}

test('an agent rejects a connection with a wrong key', async () => {
  const rpc = { ...agents.rpc('a'), authKey: 'another' };
  await expect(SerfClient.connect(rpc)).rejects.toMatchObject({ code: 'RPC_UNAUTHORIZED' });
});

test('the list of members has their addresses and tags', async () => {
  const client = await agents.client('a');
  const members = await client.members();
  expect(members.map(({ Name }) => Name).sort()).toEqual(['a', 'b', 'failed', 'left']);
  const blue = members.find(({ Tags }) => Tags['color'] === 'blue');
  expect(blue).toMatchObject({ Name: 'b', Port: 7947, Status: 'alive' });
  expect(blue?.Addr.length).toBeGreaterThanOrEqual(4);
});

test('requests sent at the same time each get their own response', async () => {
  const client = await agents.client('a');
  const [members, joined, rejected, more] = await Promise.allSettled([
    client.members(),
    client.join([agents.gossipAddress('b')]),
    client.respond(4711, new Uint8Array()),
    client.members(),
  ]);
  expect(members).toMatchObject({ status: 'fulfilled', value: { length: 4 } });
  expect(joined).toMatchObject({ status: 'fulfilled', value: 1 });
  expect(rejected).toMatchObject({ status: 'rejected', reason: { code: 'RPC_REFUSED' } });
  expect(more).toMatchObject({ status: 'fulfilled', value: { length: 4 } });
});

test('Serf accepts the longest tags that encodeTags accepts, and not one byte more', async () => {
  const client = await agents.client('b');
  const path = (length: number) => `/${'x'.repeat(length)}`;
  const tags = (length: number) => ({ ...backend(80), check: { by: 'http' as const, path: path(length) } });
  const fits = (length: number) => {
    try {
      return encodeTags(tags(length)).chk !== undefined;
    } catch {
      return false;
    }
  };
  const longest = Array.from({ length: 512 }, (_, length) => length).findLast(fits) ?? 0;
  await client.tags(encodeTags(tags(longest)), ['color']);
  const raw = { ...encodeTags(tags(longest)), chk: path(longest + 1) };
  await expect(client.tags(raw)).rejects.toThrow('exceeds limit of 512 bytes');
  await client.tags({ color: 'blue' }, Object.keys(raw));
});

test('a connection can follow the log once, and sends other requests meanwhile', async () => {
  const client = await agents.client('a');
  const lines: string[] = [];
  await client.monitor('DEBUG', (line) => lines.push(line));
  await expect(client.monitor('INFO', () => {})).rejects.toThrow('Monitor already exists');
  await client.members();
  await until('a line from the start', () => lines.some((line) => line.includes('EventMemberJoin: a ')));
});

test('an agent that leaves is "left", one that is killed is "failed"', async () => {
  const a = await agents.client('a');
  await agents.leave('left');
  await until('left to have left', async () => (await statusOf(a, 'left')) === 'left');
  await agents.kill('failed');
  await until('failed to fail', async () => (await statusOf(a, 'failed')) === 'failed');
});

test('a response to an unknown query is rejected', async () => {
  const a = await agents.client('a');
  await expect(a.respond(4711, new Uint8Array())).rejects.toMatchObject({ code: 'RPC_REFUSED' });
});

test('agents join only agents with the same gossip key', async () => {
  const client = await agents.client('key');
  expect(await client.join([agents.gossipAddress('keyToo')])).toBe(1);
  await expect(client.join([agents.gossipAddress('a')])).rejects.toMatchObject({ code: 'RPC_REFUSED' });
});

test('an agent announces the configured address', async () => {
  const [own] = await (await agents.client('outside')).members();
  expect(own).toMatchObject({ Name: 'outside', Port: 9 });
  expect([...(own?.Addr ?? [])].slice(-4)).toEqual([192, 0, 2, 7]);
});
