import { expect, it } from 'vitest';
import { closest } from './closest.ts';

const options = ['nodes', 'balancers', 'http', 'stats', 'stats-bind', 'bind', 'ready-limit'];

it.each([
  ['node', 'nodes'],
  ['htpp', 'http'],
  ['Nodes', 'nodes'],
  ['balancer', 'balancers'],
  ['ready', 'ready-limit'],
  ['redy-limt', 'ready-limit'],
  ['stat', 'stats'],
  ['x', undefined],
  ['port', undefined],
  ['', undefined],
])('%s is most likely %s', (typed, meant) => {
  expect(closest(typed, options)).toBe(meant);
});
