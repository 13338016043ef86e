import { expect, it } from 'vitest';
import { pauseAfter, until } from './until.ts';

const quick = { limitMs: 60, everyMs: 1 };

it('returns the first value that is not undefined, null or false', async () => {
  const values = [undefined, null, false, 'there', 'later'];
  expect(await until('a value', () => values.shift(), { everyMs: 1 })).toBe('there');
});

it('pauses longer after an expensive probe, within limits', () => {
  expect([0, 10, 60, 5_000].map(pauseAfter)).toEqual([50, 50, 180, 300]);
});

it('accepts zero and the empty string', async () => {
  expect(await until('a number', () => 0)).toBe(0);
  expect(await until('a text', async () => '')).toBe('');
});

it('repeats a probe that threw', async () => {
  let calls = 0;
  const probe = () => {
    calls += 1;
    if (calls < 3) throw new Error('too early');
    return calls;
  };
  expect(await until('the third call', probe, { everyMs: 1 })).toBe(3);
});

it('waits until `accept` returns true', async () => {
  let count = 0;
  expect(await until('five', () => ++count, { accept: (value) => value === 5, everyMs: 1 })).toBe(5);
});

it('names the condition and the last value in its error', async () => {
  const never = until('two nodes', () => ['s1'], { ...quick, accept: (nodes) => nodes.length === 2 });
  await expect(never).rejects.toMatchObject({
    code: 'NOT_FULFILLED',
    message: "Waited 0.06 s for: two nodes. Last seen: [ 's1' ]",
  });
});

it('names the last error of the probe, and has it as its cause', async () => {
  const error = new Error('connection refused');
  await expect(until('an answer', () => Promise.reject(error), quick)).rejects.toMatchObject({
    message: 'Waited 0.06 s for: an answer. Last seen: connection refused',
    cause: error,
  });
});

it('times out if the probe never responds', async () => {
  await expect(until('an answer', () => new Promise(() => {}), quick)).rejects.toMatchObject({
    message: 'Waited 0.06 s for: an answer. The probe never returned.',
  });
});
