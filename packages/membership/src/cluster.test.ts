import { EventEmitter, once } from 'node:events';
import { afterEach, expect, test, vi } from 'vitest';
import { Cluster } from './cluster.ts';
import { FakeAgent } from './fake-agent.ts';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const self = { Name: 's1', Addr: Uint8Array.of(10, 0, 0, 1), Port: 7946, Tags: {}, Status: 'alive' };

let agent: FakeAgent | undefined;
let cluster: Cluster | undefined;
afterEach(async () => {
  vi.useRealTimers();
  await cluster?.close();
  await agent?.close();
});

test('the first view is the one that was read for the join, without another refresh', async () => {
  let reads = 0;
  agent = await FakeAgent.listen(({ command, seq }, connection) => {
    if (command !== 'members') connection.reply(seq);
    else if (reads++ === 0) connection.reply(seq, { Members: [self] });
  });
  cluster = Cluster.open({ node: 's1', rpc: agent.rpc, seeds: [], log: silent });
  const [view, changes] = await once(cluster, 'view');
  expect(view.members).toMatchObject([{ name: 's1', status: 'alive' }]);
  expect(changes).toMatchObject([{ kind: 'joined' }]);
});

test('after a failure of the agent at first, there is no empty view, and the node joins', async () => {
  let reads = 0;
  const joined = new EventEmitter();
  agent = await FakeAgent.listen(({ command, seq, body }, connection) => {
    if (command !== 'members') connection.reply(seq);
    else if (reads++ === 0) connection.reply(seq, { Members: [] }, 'not now');
    else connection.reply(seq, { Members: [self] });
    if (command === 'join') joined.emit('join', body);
  });
  const join = once(joined, 'join');
  const isReachable = async () => true;
  cluster = Cluster.open({ node: 's1', rpc: agent.rpc, seeds: ['10.0.0.2'], isReachable, log: silent });
  const [view] = await once(cluster, 'view');
  expect(view.members).toHaveLength(1);
  expect(await join).toMatchObject([{ Existing: ['10.0.0.2:7946'] }]);
});

test.each([true, false])('its own tags are in the view at once, with events: %s', async (followsEvents) => {
  let own = self;
  const commands = new Set<string>();
  agent = await FakeAgent.listen(({ command, seq, body }, connection) => {
    commands.add(command);
    // It never responds, as if the tags were never gossiped.
    if (command === 'tags') own = { ...self, Tags: (body as { Tags: object }).Tags };
    else connection.reply(seq, command === 'members' ? { Members: [own] } : undefined);
  });
  // There is no time for a poll here.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  cluster = Cluster.open({ node: 's1', rpc: agent.rpc, seeds: [], followsEvents, log: silent });
  await once(cluster, 'view');
  await cluster.setTags({ role: 'member', boot: 'b1' });
  expect(cluster.view()?.members).toMatchObject([{ tags: { role: 'member', boot: 'b1' } }]);
  expect(commands.has('monitor')).toBe(followsEvents);
});

test('states are exchanged only when the agent has the tags', async () => {
  const asked = new EventEmitter<Record<string, []>>();
  const ha = { ...self, Name: 'ha', Addr: Uint8Array.of(10, 0, 0, 2) };
  let own = self;
  let take: () => void = () => expect.unreachable('the agent got no tags');
  const exchanged: (readonly [where: unknown, tags: object])[] = [];
  agent = await FakeAgent.listen(({ command, seq, body }, connection) => {
    if (command === 'tags') {
      take = () => {
        own = { ...self, Tags: (body as { Tags: object }).Tags };
        connection.reply(seq);
      };
    } else if (command === 'join') {
      exchanged.push([(body as { Existing: string[] }).Existing, own.Tags]);
      connection.reply(seq, { Num: 1 });
    } else connection.reply(seq, command === 'members' ? { Members: [own, ha] } : undefined);
    asked.emit(command);
  });
  const isReachable = async () => true;
  cluster = Cluster.open({ node: 's1', rpc: agent.rpc, seeds: [], isReachable, log: silent });
  await once(cluster, 'view');
  const gotTags = once(asked, 'tags');
  const taken = cluster.setTags({ role: 'member', boot: 'b1' });
  const spread = cluster.spread(['ha']);
  await gotTags;
  await cluster.refresh();
  take();
  await cluster.refresh();
  await Promise.all([taken, spread]);
  expect(exchanged).toEqual([[['10.0.0.2:7946'], { v: '1', role: 'member', boot: 'b1' }]]);
});

test('refresh() does not reject when the agent fails', async () => {
  agent = await FakeAgent.listen(({ command, seq }, connection) => {
    if (command === 'members') connection.reply(seq, { Members: [] }, 'not now');
    else connection.reply(seq);
  });
  cluster = Cluster.open({ node: 's1', rpc: agent.rpc, seeds: [], log: silent });
  await cluster.refresh();
  expect(cluster.view()).toBeUndefined();
});
