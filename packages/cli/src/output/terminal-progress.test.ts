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

it('has one line on a terminal, which never wraps and is cleared at the end', () => {
  const { text, output } = outputs(true);
  const progress = new TerminalProgress(output);
  progress.waiting(`s1 (${'it is starting, '.repeat(9)})`);
  progress.end();
  progress.end();
  expect(text).toHaveLength(2);
  expect(text[0]?.replace('\r\u001b[2K', '')).toHaveLength(39);
  expect(text[1]).toBe('\r\u001b[2K');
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
