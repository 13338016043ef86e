import { expect, test } from 'vitest';
import { type Deferred, defer } from './deferred.ts';
import { MembershipError } from './errors.ts';
import { TagReconciler } from './tag-reconciler.ts';

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** A reconciler, and what it applied; `refresh` is called when it wants to read the agent's record. */
function create(refresh: () => void = () => {}) {
  const applied: { tags: object; deleted: readonly string[]; reply: Deferred<void> }[] = [];
  const reconciler = new TagReconciler({
    apply: (tags, deleted) => {
      const reply = defer<void>();
      applied.push({ tags, deleted, reply });
      return reply.promise;
    },
    refresh: async () => refresh(),
    log: silent,
  });
  return { applied, reconciler };
}

const [one, two, three] = [{ role: 'one' }, { role: 'two' }, { role: 'three' }];

test('tags are applied when the agent is first seen, and settled when it shows them', async () => {
  const { applied, reconciler } = create();
  const set = reconciler.set(one);
  expect(applied).toEqual([]);
  reconciler.observe({});
  expect(applied).toMatchObject([{ tags: one, deleted: [] }]);
  reconciler.observe(one);
  await set;
  await reconciler.settled();
  expect(applied).toHaveLength(1);
});

test('it refreshes until the agent shows the new tags, long before it responds', async () => {
  const shown = [{}, {}, one];
  const { reconciler } = create(() => reconciler.observe(shown.shift()));
  reconciler.observe({});
  await reconciler.set(one);
  expect(shown).toEqual([]);
});

test('it refreshes when the agent has responded, at the latest', async () => {
  let refreshes = 0;
  const { applied, reconciler } = create(() => {
    refreshes += 1;
    reconciler.observe(one);
  });
  reconciler.observe({});
  const set = reconciler.set(one);
  applied[0]?.reply.resolve();
  await set;
  expect(refreshes).toBe(1);
});

test('of several tags in a row the last ones are applied, and all calls resolve with them', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  const all = [reconciler.set(one), reconciler.set(two), reconciler.set(three)];
  reconciler.observe(one);
  expect(applied.map(({ tags }) => tags)).toEqual([one, three]);
  reconciler.observe(three);
  await Promise.all(all);
});

test('waiting for tags does not take until later ones are applied', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  const first = reconciler.set(one);
  const second = reconciler.set(two);
  reconciler.observe(one);
  await first;
  expect(applied).toHaveLength(2);
  reconciler.observe(two);
  await second;
});

test('tags that are no longer desired are deleted', () => {
  const { applied, reconciler } = create();
  reconciler.observe({ role: 'old', port: '1' });
  void reconciler.set(one);
  expect(applied).toMatchObject([{ tags: one, deleted: ['port'] }]);
});

test('returning to the former tags waits for the pending ones', async () => {
  const { applied, reconciler } = create();
  reconciler.observe(one);
  void reconciler.set(two);
  let settled = false;
  const back = reconciler.set(one).then(() => {
    settled = true;
  });
  reconciler.observe(one);
  await Promise.resolve();
  expect(settled).toBe(false);
  reconciler.observe(two);
  reconciler.observe(one);
  await back;
  expect(applied.map(({ tags }) => tags)).toEqual([two, one]);
});

test('an agent that has forgotten its tags gets them again', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  void reconciler.set(one);
  reconciler.observe(one);
  reconciler.observe({});
  expect(applied).toHaveLength(2);
  const settled = reconciler.settled();
  reconciler.observe(one);
  await settled;
});

test('tags that the agent rejects are an error, and are tried again', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  const set = reconciler.set(one);
  applied[0]?.reply.reject(new MembershipError('RPC_REFUSED', 'no'));
  await expect(set).rejects.toMatchObject({ code: 'RPC_REFUSED' });
  reconciler.observe({});
  expect(applied).toHaveLength(2);
});

test('an agent that is restarted meanwhile gets the tags, without an error', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  const set = reconciler.set(one);
  applied[0]?.reply.reject(new MembershipError('RPC_CLOSED', 'gone'));
  await Promise.allSettled([applied[0]?.reply.promise]);
  await new Promise(setImmediate);
  reconciler.observe({});
  expect(applied).toHaveLength(2);
  reconciler.observe(one);
  await set;
});

test('returning to the former tags after a restart of the agent resolves all calls', async () => {
  const { applied, reconciler } = create();
  reconciler.observe(one);
  const set = reconciler.set(two);
  applied[0]?.reply.reject(new MembershipError('RPC_CLOSED', 'gone'));
  await new Promise(setImmediate);
  await reconciler.set(one);
  await set;
});

test('rejected tags fail only the callers that wait for them', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  const rejected = reconciler.set(one);
  const later = reconciler.set(two);
  applied[0]?.reply.reject(new MembershipError('RPC_REFUSED', 'no'));
  await expect(rejected).rejects.toMatchObject({ code: 'RPC_REFUSED' });
  reconciler.observe({});
  reconciler.observe(two);
  await later;
});

test('a rejection of tags that are in the record already is ignored', async () => {
  const { applied, reconciler } = create();
  reconciler.observe({});
  const set = reconciler.set(one);
  reconciler.observe(one);
  applied[0]?.reply.reject(new MembershipError('RPC_REFUSED', 'timeout waiting for update broadcast'));
  await set;
  await reconciler.settled();
});

test('closing rejects what is pending', async () => {
  const { reconciler } = create();
  const set = reconciler.set(one);
  reconciler.close(new MembershipError('ROOM_CLOSED', 'closed'));
  await expect(set).rejects.toMatchObject({ code: 'ROOM_CLOSED' });
});
