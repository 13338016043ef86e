import fc from 'fast-check';
import { expect, it } from 'vitest';
import { describeProblem, parseRetryAfter } from './problem.ts';

it('Retry-After is read as seconds or as an HTTP date', () => {
  fc.assert(
    fc.property(fc.nat(999_999_999), fc.nat(), (seconds, now) => {
      expect(parseRetryAfter(String(seconds), now)).toBe(now + seconds * 1000);
      expect(parseRetryAfter(new Date(seconds * 1000).toUTCString(), now)).toBe(seconds * 1000);
    }),
  );
});

it.each([undefined, '', '-1', '1.5', 'soon'])('Retry-After %j is ignored', (text) => {
  expect(parseRetryAfter(text, 0)).toBeUndefined();
});

it('the text of a problem is short and safe to print', () => {
  const unit = fc.constantFrom('a', ' ', '.', '\n', '\u001b', '\u202e', '🔒');
  const detail = fc.string({ unit, maxLength: 600, size: 'max' });
  fc.assert(
    fc.property(detail, fc.array(fc.record({ detail }), { maxLength: 2 }), (detail, subproblems) => {
      expect(describeProblem({ type: 'x', detail, subproblems })).toMatch(/^\P{C}{0,500}$/u);
    }),
  );
});
