import { expect, it } from 'vitest';
import type { Output } from './stream.ts';
import { TerminalProgress } from './terminal-progress.ts';

function outputs(isTTY: boolean): { text: string[]; output: Output } {
  const text: string[] = [];
  return { text, output: { isTTY, columns: 40, write: (part) => text.push(String(part)) } };
}

it('writes each action, and each wait once, into a log', () => {
  const { text, output } = outputs(false);
  const progress = new TerminalProgress(output);
  for (const what of ['s1', 's1', 's2', 's1', 's2']) progress.waiting(what);
  progress.done('s1', 'in rotation');
  progress.end();
  expect(text.map((line) => line.replace(/\d+\.\d s/, 'T s'))).toEqual([
    '  waiting for s1\n',
    '  waiting for s2\n',
    '  s1        in rotation  T s\n',
  ]);
});

it('has a whole line for each wait on a terminal, and clears them at the end', () => {
  const { text, output } = outputs(true);
  const progress = new TerminalProgress(output);
  progress.waiting('s1', undefined, 'web');
  progress.waiting('db1', undefined, 'db');
  progress.waiting('s1 (port 8000: connection refused)', undefined, 'web');
  progress.end();
  progress.end();
  expect(text.slice(2).map((each) => each.replace(/ … \d+ s/g, ''))).toEqual([
    '\r\u001b[J  waiting for s1 (port 8000: connection\n refused)\n  waiting for db1\u001b[2A',
    '\r\u001b[J',
  ]);
});

it.each([
  [true, '3/10 MB'],
  [false, 'the pull'],
])('shows fast-changing text only on a terminal (isTTY: %s)', (isTTY, expected) => {
  const { text, output } = outputs(isTTY);
  new TerminalProgress(output).waiting('the pull', '3/10 MB');
  expect(text).toEqual([expect.stringContaining(`waiting for ${expected}`)]);
});

it('prints each warning once', () => {
  const { text, output } = outputs(false);
  const progress = new TerminalProgress(output);
  for (const warning of ['one', 'two', 'one']) progress.warn(warning);
  expect(text).toEqual(['Warning: one\n', 'Warning: two\n']);
});
