import { expect, it } from 'vitest';
import { changedEnvironment } from './environment.ts';

it('sets variables, also to nothing, unsets others, and keeps the rest', () => {
  const before = { A: '1', B: '2', C: '3', D: '4' };
  expect(changedEnvironment({}, before)).toEqual(before);
  const changes = { set: { A: '9', B: '' }, unset: ['C', 'X'] };
  expect(changedEnvironment(changes, before)).toEqual({ A: '9', B: '', D: '4' });
  expect(() => changedEnvironment({ set: { A: '1' }, unset: ['A'] })).toThrow(
    'A cannot be both set and unset',
  );
});
