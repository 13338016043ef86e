import { foundContainer } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { planService } from './plan.ts';

const sample = { definition: 'new', imageId: 'sha256:2' };

function node(name: string, definition: string, imageId = sample.imageId) {
  const compose = { project: 'shop', service: 'web', directory: undefined, definition };
  return foundContainer(name, { compose, imageId });
}

const before = [node('a', 'old'), node('b', 'old'), node('c', 'new', 'sha256:1')];
const after = [node('d', 'new'), node('e', 'new'), node('f', 'new')];

it.each([
  ['replaces all whose definition or image has changed', before, { current: [], old: before, missing: 3 }],
  ['replaces none that is as it should be', after, { current: after, old: [], missing: 0 }],
  [
    'goes on with an interrupted deploy that had not started all',
    [...before, ...after.slice(0, 1)],
    { current: after.slice(0, 1), old: before, missing: 2 },
  ],
  [
    'goes on with an interrupted deploy that had removed some',
    [...before.slice(0, 1), ...after],
    { current: after, old: before.slice(0, 1), missing: 0 },
  ],
])('%s', (_, running, plan) => {
  expect(planService('web', running, sample)).toEqual({ service: 'web', ...plan });
});
