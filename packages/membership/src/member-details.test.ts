import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { IdentityServer } from './identity.ts';
import { MemberDetails } from './member-details.ts';
import { type BackendTags, detailsOf, encodeTags, parseTags } from './tags.ts';
import type { Member } from './view.ts';

const claims = [{ route: '*.example.com', since: 5 }];
const server = await IdentityServer.listen({ name: 's1', boot: 'b1' }, 0);

// A view waits only briefly for details, which a stalled process would exceed.
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

/** This is the member as other nodes see it. */
function member(more: Partial<BackendTags> = {}, port = server.port): Member {
  const tags: BackendTags = {
    role: 'backend',
    boot: 'b1',
    service: 'shop',
    port: 3000,
    state: 'ready',
    weight: 100,
    check: { by: 'tcp' },
    identityPort: port,
    claims,
    ...more,
  };
  server.details = detailsOf(tags) ?? '';
  return { name: 's1', address: '127.0.0.1', status: 'alive', ...parseTags(encodeTags(tags)) };
}

const details = (isNeeded = true) =>
  new MemberDetails({ isNeeded: () => isNeeded, onLate: () => expect.unreachable('it was in time') });

test('a member has the routes and settings that its tags only name, and stays the same object', async () => {
  const all = details();
  const shop = member({ settings: 'sticky=off' });
  const first = await all.complete({ members: [shop] });
  expect(first.members).toMatchObject([
    { tags: { claims, settings: 'sticky=off', identityPort: server.port } },
  ]);
  expect(first.members[0]).not.toHaveProperty('tags.details');
  expect((await all.complete({ members: [shop] })).members[0]).toBe(first.members[0]);
});

test('those from before hold until new ones come', async () => {
  const all = details();
  await all.complete({ members: [member({ settings: 'sticky=off' })] });
  const next = member({ settings: 'sticky=on', state: 'draining' });
  server.details = 'not these';
  const { members } = await all.complete({ members: [next] });
  expect(members).toMatchObject([{ tags: { settings: 'sticky=off', state: 'draining' } }]);
});

test('a member whose details cannot be fetched is rejected, and others are not affected', async () => {
  const closed = createServer().listen(0, '127.0.0.1');
  await once(closed, 'listening');
  const { port } = closed.address() as { port: number };
  closed.close();
  const { members } = await details().complete({
    members: [member({}, port), { ...member({ settings: 'x' }), name: 's2' }],
  });
  expect(members[1]).toMatchObject({ tags: { settings: 'x' } });
  expect(members[0]).toMatchObject({
    refused: expect.stringMatching(/cannot be fetched: port \d+ of 127\.0\.0\.1 is not responding/),
  });
});

test('unneeded details are not requested', async () => {
  server.details = '';
  const { members } = await details(false).complete({ members: [member()] });
  expect(members).toMatchObject([{ tags: { claims: [{ route: 'none.invalid', since: 0 }] } }]);
});
