import { describe, expect, it } from 'vitest';
import { flag, integer, list, pairs, required, single } from './options.ts';

const count = integer({ description: 'how many', min: 0, max: 10, fallback: 3 });

describe('an option', () => {
  it('has its value, or its default', () => {
    expect(count.parse(['7'], '--count')).toBe(7);
    expect(count.parse(undefined, '--count')).toBe(3);
    expect(count.defaultText).toBe('3');
  });

  it.each(['11', '-1', '1.5', '', 'x', '1e1', '0x1'])('rejects %j and states what is allowed', (text) => {
    expect(() => count.parse([text], '--count')).toThrow(
      `--count ${JSON.stringify(text)} is not allowed; it must be an integer from 0 to 10`,
    );
  });

  it('says what to leave out when a number has a unit', () => {
    for (const text of ['7s', '7 nodes', '7/tcp']) {
      expect(() => count.parse([text], '--count')).toThrow(
        expect.objectContaining({ advice: ['Write 7, without a unit.'] }),
      );
    }
  });

  it('may have whitespace or quotes around it', () => {
    expect([' 7 ', '"7"', "'7 '"].map((text) => count.parse([text], '--count'))).toEqual([7, 7, 7]);
  });

  it('cannot be given twice', () => {
    expect(() => count.parse(['1', '2'], '--count')).toThrow('--count is specified more than once');
  });

  it('may be required', () => {
    const name = required(single({ description: 'a name', allowed: 'a name', read: (text) => text }));
    expect(name.parse(['x'], 'NAME')).toBe('x');
    expect(() => name.parse(undefined, 'NAME')).toThrow('NAME is missing');
  });
});

it('a flag is given or not', () => {
  expect(flag({ description: 'x' }).parse(['true'], '--x')).toBe(true);
  expect(flag({ description: 'x' }).parse(undefined, '--x')).toBe(false);
});

it('pairs are split at the first "=", and the last value of a name counts', () => {
  const env = pairs({ description: 'x' });
  expect(env.parse(['A=1', 'B=x=y', 'C=', 'A=2'], '--env')).toEqual({ A: '2', B: 'x=y', C: '' });
  expect(env.parse(undefined, '--env')).toBeUndefined();
  for (const text of ['A', '=1', '']) expect(() => env.parse([text], '--env')).toThrow('must be NAME=VALUE');
});

it('pairs reject names that have an option of their own', () => {
  const env = pairs({ description: 'x', reserved: { ROLLCALL_ROUTE: '--route' } });
  expect(env.parse(['A=1', 'constructor=1'], '--env')).toEqual({ A: '1', constructor: '1' });
  expect(() => env.parse(['A=1', 'ROLLCALL_ROUTE=/'], '--env')).toThrow(
    '--env ROLLCALL_ROUTE is not allowed; use --route instead',
  );
});

it('a list may be repeated or have commas, and each value is checked', () => {
  const ports = list(integer({ description: 'x', min: 1, max: 9 }));
  expect(ports.parse(['1', '2,3'], '--port')).toEqual([1, 2, 3]);
  expect(ports.parse(undefined, '--port')).toBeUndefined();
  expect(() => ports.parse(['1,'], '--port')).toThrow('--port "" is not allowed');
});
