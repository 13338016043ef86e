import { expect, it } from 'vitest';
import { backend, viewOf } from '../examples.ts';
import { drainsInForce, UNCONFIRMED_MS } from './drains.ts';

const drains = new Map([['s1', { boot: 'b1', at: 0 }]]);
const isInForce = (member: ReturnType<typeof backend> | undefined, now = 1) =>
  drainsInForce(drains, member && viewOf(member), now).has('s1');

it('stays in force until the view has the new tags', () => {
  expect(isInForce(undefined)).toBe(true);
  expect(isInForce(backend('s1'))).toBe(true);
  expect(isInForce(backend('s1', { state: 'starting' }))).toBe(true);
  expect(isInForce(backend('s1', { boot: 'b0', state: 'draining' }))).toBe(true);
  expect(isInForce(backend('s1', { status: 'failed' }))).toBe(true);
});

it.each([
  ['say draining', backend('s1', { state: 'draining' })],
  ['belong to a node that leaves', backend('s1', { status: 'leaving' })],
])('is cleared when the tags %s, which then take precedence', (_, member) => {
  expect(isInForce(member)).toBe(false);
});

it('expires if the tags do not confirm it', () => {
  expect(isInForce(backend('s1'), UNCONFIRMED_MS - 1)).toBe(true);
  expect(isInForce(backend('s1'), UNCONFIRMED_MS)).toBe(false);
});
