import { expect, it } from 'vitest';
import { chooseRoute, type ImageFacts, type ImageRoute } from './image-route.ts';

const one = { digest: 'one', architecture: 'amd64' };
const two = { digest: 'two', architecture: 'amd64' };
const arm = { digest: 'arm', architecture: 'arm64' };

it.each<[string, Partial<ImageFacts>, ImageRoute]>([
  ['an image that no engine has', {}, 'pull'],
  ['the same, if it is never pulled', { pull: 'never' }, 'absent'],
  ["the server's image, although the local one differs", { present: one, local: two }, 'keep'],
  ["the server's image, if it is always pulled", { present: one, local: one, pull: 'always' }, 'pull'],
  ['a published local image', { local: one }, 'pull-or-ship'],
  ['the same, if it is never pulled', { local: one, pull: 'never' }, 'ship'],
  ['the same, of another architecture', { local: arm }, 'pull'],
  ['a changed local build', { present: one, local: two, origin: 'local', pull: 'always' }, 'ship'],
  ['an unchanged local build', { present: one, local: one, origin: 'local', pull: 'always' }, 'keep'],
  ['a local build of another architecture', { local: arm, origin: 'local' }, 'wrong-architecture'],
  ['a local image of unknown origin', { local: one, origin: 'unknown' }, 'ship'],
  [
    'the same, if the server has one',
    { present: two, local: one, origin: 'unknown', pull: 'always' },
    'keep',
  ],
  ['an unconfirmed copy of another architecture', { local: arm, origin: 'unknown' }, 'pull'],
  ['the same, if the server has one', { present: one, local: arm, origin: 'unknown' }, 'keep'],
  [
    'the same, if anyone could own its name',
    { local: arm, origin: 'unknown', mayBeStranger: true },
    'unconfirmed',
  ],
])('routes %s', (_, facts, route) => {
  const nothing = { present: undefined, local: undefined, origin: undefined };
  expect(chooseRoute({ pull: 'missing', architecture: 'amd64', ...nothing, ...facts })).toBe(route);
});
