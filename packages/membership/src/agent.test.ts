import { afterEach, expect, test } from 'vitest';
import { Agent, isMemberEvent } from './agent.ts';
import { defer } from './deferred.ts';
import { FakeAgent } from './fake-agent.ts';

let fake: FakeAgent | undefined;
let agent: Agent | undefined;
afterEach(async () => {
  await agent?.close();
  await fake?.close();
});

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * An agent that responds to a join of `10.0.0.1` at once, and of any other address when `respond` is called.
 *
 * @param tagErrors its errors for the first changes of tags
 */
async function open(tagErrors: string[] = []) {
  const slowJoin = defer<() => void>();
  const tagChanges: unknown[] = [];
  const server = await FakeAgent.listen(({ command, seq, body }, connection) => {
    if (command === 'tags') {
      tagChanges.push(body);
      connection.reply(seq, undefined, tagErrors.shift());
      return;
    }
    const reply = () => connection.reply(seq, command === 'join' ? { Num: 1 } : undefined);
    if (command !== 'join' || (body as { Existing: string[] }).Existing.includes('10.0.0.1')) reply();
    else slowJoin.resolve(reply);
  });
  const connected = defer<void>();
  const client = new Agent({
    rpc: server.rpc,
    log: silent,
    onConnected: () => connected.resolve(),
    onDisconnected() {},
    onQuery() {},
  });
  [fake, agent] = [server, client];
  await connected.promise;
  return { fake: server, agent: client, tagChanges, respond: async () => (await slowJoin.promise)() };
}

test('slow commands do not wait for each other, and their connections are used again', async () => {
  const { fake, agent, respond } = await open();
  const slow = agent.join(['10.0.0.2']);
  await agent.join(['10.0.0.1']);
  const { connections } = fake;
  await agent.join(['10.0.0.1']);
  await respond();
  await slow;
  await Promise.all([agent.join(['10.0.0.1']), agent.join(['10.0.0.1'])]);
  expect(fake.connections).toBe(connections);
});

test('tags are broadcast again if the agent has dropped their broadcast, but not if it rejects them', async () => {
  const { agent, tagChanges } = await open(['timeout waiting for update broadcast', '', 'exceeds limit']);
  const change = { Tags: { state: 'draining' }, DeleteTags: ['port'] };
  await agent.tags(change.Tags, change.DeleteTags);
  await expect(agent.tags(change.Tags, change.DeleteTags)).rejects.toMatchObject({ code: 'RPC_REFUSED' });
  expect(tagChanges).toEqual([change, { Tags: {}, DeleteTags: [] }, change]);
});

test('a closed connection is not reused', async () => {
  const { fake, agent } = await open();
  await agent.join(['10.0.0.1']);
  fake.down();
  await expect(agent.join(['10.0.0.1'])).rejects.toMatchObject({ name: 'MembershipError' });
  fake.up();
  expect(await agent.join(['10.0.0.1'])).toBe(1);
});

test.each([
  '2026/01/31 12:00:00 [INFO] serf: EventMemberJoin: s1 10.0.0.3',
  '2026/01/31 12:00:00 [INFO] serf: EventMemberUpdate: s1',
  '2026/01/31 12:00:00 [INFO] serf: EventMemberLeave: s1 10.0.0.3',
  '2026/01/31 12:00:00 [INFO] serf: EventMemberLeave (forced): s1 10.0.0.3',
  '2026/01/31 12:00:00 [INFO] serf: EventMemberFailed: s1 10.0.0.3',
  '2026/01/31 12:00:00 [INFO] serf: EventMemberReap: s1',
  '2026/01/31 12:00:00 [INFO] serf: EventMemberReap (forced): s1 10.0.0.3',
  '2026/01/31 12:00:00 [DEBUG] serf: messageLeaveType: s1',
  '2026/01/31 12:00:00 [DEBUG] serf: messageJoinType: s1',
])('a member may have changed: %s', (line) => {
  expect(isMemberEvent(line)).toBe(true);
});

test.each([
  '2026/01/31 12:00:00 [DEBUG] serf: messageQueryType: drain',
  '2026/01/31 12:00:00 [INFO] agent: Received event: member-update',
  '2026/01/31 12:00:00 [DEBUG] memberlist: Stream connection from=10.0.0.3:40112',
])('no member has changed: %s', (line) => {
  expect(isMemberEvent(line)).toBe(false);
});
