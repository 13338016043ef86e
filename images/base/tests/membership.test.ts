import { isDeepStrictEqual } from 'node:util';
import { until } from '@rollcall/testkit';
import { afterEach, expect, test } from 'vitest';
import { alive, backend, changesOf, kindsOf, member, tagsOf, untilAlive } from './members.ts';
import { SerfAgents } from './serf-agents.ts';

let agents: SerfAgents;
afterEach(async () => {
  await agents?.close();
});

async function open(settings: Parameters<typeof SerfAgents.open>[1]): Promise<void> {
  agents = await SerfAgents.open('membership', settings);
}

/** Starts agents that form one cluster. @returns the cluster as each of them sees it */
async function openTogether(...names: string[]) {
  await open(Object.fromEntries(names.map((name) => [name, {}])));
  await agents.start(...names);
  const [first = ''] = names;
  const seeds = [agents.gossipAddress(first)];
  const clusters = names.map((name, index) => agents.cluster(name, { seeds, tags: backend(3000 + index) }));
  for (const cluster of clusters) {
    await untilAlive(cluster, names);
    await until('the tags of all members', () => names.every((name) => tagsOf(cluster, name)));
  }
  return clusters;
}

test('all members are found, whichever agent starts first', async () => {
  await open({ a: {}, b: {}, c: {} });
  const seeds = [agents.gossipAddress('b'), 'no-such-host.invalid'];
  const clusters = ['c', 'a', 'b'].map((node) => agents.cluster(node, { seeds }));
  await agents.start('c');
  await agents.start('a');
  await agents.start('b');
  for (const cluster of clusters) await untilAlive(cluster, ['a', 'b', 'c']);
});

test('the first view has all members of the joined cluster', async () => {
  await open({ a: {}, b: {}, c: {} });
  await agents.start('a', 'b', 'c');
  const seeds = [agents.gossipAddress('a')];
  // Wait for both, because the joining agent learns of its peer before the peer learns of it.
  const others = ['a', 'b'].map((node) => agents.cluster(node, { seeds }));
  for (const other of others) await untilAlive(other, ['a', 'b']);
  const cluster = agents.cluster('c', { seeds });
  const first = await new Promise((resolve) => cluster.once('view', (_view, changes) => resolve(changes)));
  expect(first).toMatchObject(['a', 'b', 'c'].map((name) => ({ kind: 'joined', member: { name } })));
});

test('a member is first seen with its tags, and in the end with its last ones', async () => {
  await open({ a: {}, b: {} });
  await agents.start('a');
  const seeds = [agents.gossipAddress('a')];
  const a = agents.cluster('a', { seeds });
  await untilAlive(a, ['a']);
  const changes = changesOf(a);
  await agents.start('b');
  const b = agents.cluster('b', { seeds, tags: backend(1) });
  await untilAlive(a, ['a', 'b']);
  expect(changes[0]).toMatchObject({ kind: 'joined', member: { name: 'b', tags: backend(1) } });

  await Promise.all([2, 3, 4, 5].map((port) => b.setTags(backend(port))));
  expect((await (await agents.client('b')).members()).find(({ Name }) => Name === 'b')?.Tags['port']).toBe(
    '5',
  );
  await until('the last tags at a', () => isDeepStrictEqual(tagsOf(a, 'b'), backend(5)));
});

test('tags of a new role replace all tags of the old one', async () => {
  const [a, b] = await openTogether('a', 'b');
  await b?.setTags({ role: 'balancer', boot: 'first' });
  const own = (await (await agents.client('b')).members()).find(({ Name }) => Name === 'b');
  expect(own?.Tags).toEqual({ v: '1', role: 'balancer', boot: 'first' });
  await until('the new role at a', () => a && tagsOf(a, 'b')?.role === 'balancer');
});

test('a node can spread its tags while one of the others is down', async () => {
  const [a, b, c] = await openTogether('a', 'b', 'c');
  await agents.kill('c');
  await c?.close();
  await Promise.all([b?.setTags(backend(4000)), b?.spread(['a', 'c'])]);
  await until('the tags at a', () => a && isDeepStrictEqual(tagsOf(a, 'b'), backend(4000)));
});

test('a node that leaves is reported as left, not as failed', async () => {
  const [a, b] = await openTogether('a', 'b');
  if (!a) throw new Error('the cluster is missing');
  const changes = changesOf(a);
  await b?.close();
  await agents.leave('b');
  await until('b to have left', () => member(a, 'b')?.status === 'left');
  expect(kindsOf(changes, 'b')).toContain('left');
  expect(kindsOf(changes, 'b')).not.toContain('failed');
});

test('a killed node fails, and returns with a new instance ID', async () => {
  const [a, b] = await openTogether('a', 'b');
  if (!a) throw new Error('the cluster is missing');
  const changes = changesOf(a);
  await b?.close();
  await agents.kill('b');
  await until('b to fail', () => member(a, 'b')?.status === 'failed');

  await agents.start('b');
  agents.cluster('b', { seeds: [agents.gossipAddress('a')], tags: backend(3001, 'second') });
  await until('the second b', () => tagsOf(a, 'b')?.boot === 'second' && member(a, 'b')?.status === 'alive');
  expect(kindsOf(changes, 'b').slice(0, 2)).toEqual(['failed', 'returned']);
});

test('an agent that crashes gets its tags back, and no member is reported as gone', async () => {
  const clusters = await openTogether('a', 'b', 'c');
  const [a, b] = clusters;
  if (!a || !b) throw new Error('the cluster is missing');
  const changes = changesOf(b);
  await agents.crash('b');
  // The restarted agent has its own tags and all other members again.
  await until('b to have its tags and members', async () => {
    const members = await (await agents.client('b')).members();
    const own = members.find(({ Name }) => Name === 'b');
    return members.length === 3 && own?.Tags['port'] === '3001';
  });
  await b.setTags(backend(5000));
  await until('new tags at a', () => isDeepStrictEqual(tagsOf(a, 'b'), backend(5000)));
  await until('new tags at b', () => isDeepStrictEqual(tagsOf(b, 'b'), backend(5000)));
  expect(changes.map(({ kind }) => kind)).not.toContain('gone');
});

test('a node without other members rejoins at their last known addresses', async () => {
  const [a, b] = await openTogether('a', 'b');
  if (!a) throw new Error('the cluster is missing');
  await b?.close();
  await agents.kill('b');
  await untilAlive(a, ['a']);
  // b has no seeds: only a can find the other.
  await agents.start('b');
  await untilAlive(a, ['a', 'b']);
});

test('a listener that throws does not stop later views, and a node that closes its connection stays a member', async () => {
  const [a, b] = await openTogether('a', 'b');
  if (!a) throw new Error('the cluster is missing');
  a.prependListener('view', () => {
    throw new Error('a bug in the listener');
  });
  await b?.setTags(backend(6000));
  await until('new tags', () => isDeepStrictEqual(tagsOf(a, 'b'), backend(6000)));
  await b?.setTags(backend(6001));
  await until('newer tags', () => isDeepStrictEqual(tagsOf(a, 'b'), backend(6001)));

  await b?.close();
  await expect(b?.setTags(backend(1))).rejects.toMatchObject({ code: 'ROOM_CLOSED' });
  const members = await (await agents.client('a')).members();
  expect(members.map(({ Name, Status }) => `${Name} ${Status}`).sort()).toEqual(['a alive', 'b alive']);
  expect(alive(a)).toEqual(['a', 'b']);
});

test('members with invalid names or tags are rejected, and all others are listed', async () => {
  const good = {
    v: '1',
    role: 'backend',
    boot: 'x',
    svc: 'web',
    port: '80',
    state: 'ready',
    w: '1',
    chk: '/',
  };
  await open({
    a: {},
    b: {},
    long: { serf: { node_name: 'n'.repeat(500), tags: good } },
    odd: { serf: { node_name: '}}{{ /../\n"', tags: good } },
    path: { serf: { tags: { ...good, chk: '/../etc' } } },
    proto: { serf: { tags: { ...good, ['__proto__']: 'x', constructor: 'y' } } },
    silent: {},
    wrong: { serf: { tags: { ...good, port: 'http\nserver evil' } } },
  });
  const names = ['a', 'b', 'long', 'odd', 'path', 'proto', 'silent', 'wrong'];
  await agents.start(...names);
  const a = agents.cluster('a', {
    seeds: names.slice(1).map((name) => agents.gossipAddress(name)),
    tags: backend(1),
  });
  const b = agents.cluster('b', { tags: backend(2) });
  await until('all members', () => alive(a).length === names.length && alive(b).length === names.length);
  // a may have joined b before b had its tags.
  await until('the tags of a and b', () => tagsOf(a, 'a') && tagsOf(a, 'b'));

  const rejections = (a.view()?.members ?? []).map((one) => [
    one.name,
    'refused' in one ? one.refused : 'fine',
  ]);
  expect(rejections).toEqual([
    [expect.stringMatching(/^%6En+%[0-9a-f]{8}$/), expect.stringContaining('name')],
    ['%7D%7D%7B%7B%20%2F%2E%2E%2F%0A%22', expect.stringContaining('name')],
    ['a', 'fine'],
    ['b', 'fine'],
    ['path', 'tag "chk" must be a path without .., but is "/../etc"'],
    ['proto', 'fine'],
    ['silent', 'it has not announced its role yet'],
    ['wrong', 'tag "port" must be an integer from 1 to 65535, but is "http\\nserver evil"'],
  ]);
  await b.setTags(backend(3));
  await until('the new tags at a', () => isDeepStrictEqual(tagsOf(a, 'b'), backend(3)));
});
