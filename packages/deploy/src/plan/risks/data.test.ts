import { expect, it } from 'vitest';
import { sharedData } from './data.ts';

it.each([
  ['postgres:18', '/srv', { env: { POSTGRES_DB: 'other' } }, 1],
  ['custom', '/var/lib/mysql', { command: ['--verbose'] }, 1],
  ['custom', '/data', { env: { NAME: 'other' } }, 1],
  ['custom', '/data', { command: ['worker'] }, 0],
  ['custom', '/data', { env: { ROLE: 'worker' } }, 0],
  ['custom', '/app/media', {}, 0],
])('a second writer from %s at %s with %j has %i risks', (image, path, own, risks) => {
  const first = {
    service: 'one',
    image,
    spec: { env: {} },
    count: 1,
    countBefore: 0,
    before: [],
    after: [{ source: 'shared', path, isWritable: true }],
  };
  expect(sharedData([first, { ...first, service: 'two', spec: { env: {}, ...own } }])).toHaveLength(risks);
});
