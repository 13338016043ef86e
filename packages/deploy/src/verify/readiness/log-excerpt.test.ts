import { expect, it } from 'vitest';
import { withShortTraces } from './log-excerpt.ts';

it('keeps the error above a long stack', () => {
  const frames = Array.from({ length: 20 }, (_, line) => `    at main.js:${line}`);
  expect(withShortTraces(['Error: no driver', ...frames, 'Node.js'])).toEqual([
    'Error: no driver',
    ...frames.slice(0, 3),
    '    …',
    'Node.js',
  ]);
});
