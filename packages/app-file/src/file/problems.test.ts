import { expect, it } from 'vitest';
import { problemLines } from './problems.ts';

it.each([
  [['services', 'web', 'ports'], 'compose.yaml: service web: ports is wrong'],
  [['services', 'web'], 'compose.yaml: service web: its name is wrong'],
  [['services'], 'compose.yaml: services is wrong'],
  [['networks', 'back'], 'compose.yaml: networks.back is wrong'],
])('names the place of a problem at %j', (path, expected) => {
  const files = [{ path: '/app/compose.yaml', text: 'services: { web: {} }' }];
  expect(problemLines([{ path, reason: 'is wrong' }], files, '/app')).toEqual([expected]);
});
