import { expect, it } from 'vitest';
import { PollPace } from './poll-pace.ts';

it('polls at every tick after a change, once after a request, and otherwise at every fifth', () => {
  const pace = new PollPace();
  const ticks = (length: number) => Array.from({ length }, () => (pace.isDue() ? 'x' : '.')).join('');
  expect(ticks(26)).toBe(`${'x'.repeat(15)}....x....x.`);
  pace.noteRequest();
  expect(ticks(6)).toBe('x....x');
  pace.noteChange();
  pace.noteRequest();
  expect(ticks(16)).toBe(`${'x'.repeat(15)}.`);
});
