import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { failureText } from './failure-text.js';

test('has an error with its causes and its line in the test', () => {
  const stack =
    'Error: it is \u001b[31mred\u001b[39m\n    at lib (/lib.js:1:1)\n    at /a.test.ts:3:7\n    at /c.js:1:1';
  const cause = { message: 'apt failed', cause: { message: 'no such host', cause: 'a word' } };
  expect(failureText('a.test.ts: works', [{ stack, cause }])).toBe(
    [
      'FAILED a.test.ts: works',
      '  Error: it is red',
      '  Caused by: apt failed',
      '  Caused by: no such host',
      '  Caused by: a word',
      '    at /a.test.ts:3:7',
    ].join('\n'),
  );
});

test('has the output of a failed command once', async () => {
  const failed = promisify(execFile)('sh', ['-c', 'echo on stdout; echo on stderr >&2; exit 3']);
  const text = failureText('a', [await failed.catch((error) => error)]);
  expect(
    text
      .match(/^ +on std(out|err)$/gm)
      ?.map((line) => line.trim())
      .sort(),
  ).toEqual(['on stderr', 'on stdout']);
});

test('shortens a long message to its first and last lines', () => {
  const message = Array.from({ length: 1000 }, (_, index) => `${index} ${'x'.repeat(5000)}`).join('\n');
  const lines = failureText('a', [{ message }]).split('\n');
  const last = Array.from({ length: 10 }, (_, index) => String(990 + index));
  expect(lines.map((line) => line.trim().split(' ')[0])).toEqual([
    'FAILED',
    '0',
    '1',
    '2',
    '3',
    '...',
    ...last,
  ]);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThan(1210);
});
