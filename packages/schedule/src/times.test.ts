import fc from 'fast-check';
import { expect, it } from 'vitest';
import { cronProblem, nextTime, parseCron, parseTimezone } from './times.ts';

it.each([
  ['\uFEFF 0  6\t* * MON\r\n', '0 6 * * mon'],
  ['*/5 * * * * *', '*/5 * * * * *'],
  ['0 0 L * *', '0 0 l * *'],
  ['@Daily', '@daily'],
  ['Manual', 'manual'],
])('accepts %j', (text, cron) => expect(parseCron(text)).toBe(cron));

it.each([
  ['', 'five fields'],
  ['0 6 * *', 'five fields'],
  ['0 0 6 * * * 2099', 'five fields'],
  ['2099-01-01T00:00:00', 'five fields'],
  ['Daily', 'write "@daily"'],
  ['@reboot', 'five fields'],
  ['0 24 * * *', 'hour: 24'],
  ['*/90 * * * *', 'steps'],
  ['"0 6 * * *"', 'illegal characters'],
  ['0 6 * * * backup', 'illegal characters'],
  ['0 0 30 2 *', 'no date matches'],
])('rejects %j', (text, reason) => {
  expect(parseCron(text)).toBeUndefined();
  expect(cronProblem(text)).toContain(reason);
});

it('accepts only unambiguous time zones', () => {
  expect([' utc', 'europe/zurich\r'].map(parseTimezone)).toEqual(['UTC', 'europe/zurich']);
  expect(['', 'BST', '+02:00', 'Europe/Zürich'].filter(parseTimezone)).toEqual([]);
});

it.each([
  ['keeps the local time', '0 6 * * *', '03-28T00:00', ['03-28T05:00', '03-29T04:00']],
  ['runs a skipped time after the gap', '30 2 * * *', '03-28T12:00', ['03-29T01:00', '03-30T00:30']],
  ['runs a repeated time once', '30 2 * * *', '10-24T12:00', ['10-25T00:30', '10-26T01:30']],
  ['does not repeat it after a late run', '30 2 * * *', '10-25T01:10', ['10-26T01:30']],
  ['keeps an interval in spring', '30 * * * *', '03-29T00:00', ['03-29T00:30', '03-29T01:30', '03-29T02:30']],
  ['keeps an interval in autumn', '30 * * * *', '10-25T00:00', ['10-25T00:30', '10-25T01:30', '10-25T02:30']],
  ['finds the last day of the month', '0 0 l * *', '03-01T00:00', ['03-30T22:00']],
])('around daylight saving, it %s', (_, cron, from, expected) => {
  const next = (after: string) => nextTime({ cron, timezone: 'Europe/Zurich' }, Date.parse(`2026-${after}Z`));
  const times = [from, ...expected.slice(0, -1)].map((after) => new Date(next(after) ?? 0));
  expect(times.map((time) => time.toISOString().slice(5, 16))).toEqual(expected);
});

it('every accepted expression has a next time, which is later, even when the clocks change', () => {
  const field = fc.oneof(
    { weight: 20, arbitrary: fc.constantFrom('*', '*', '*/2', '1', '2', '1-3', '2,5') },
    { weight: 1, arbitrary: fc.string({ maxLength: 3 }) },
  );
  const change = fc.constantFrom(
    ['Europe/Zurich', '2026-03-29T01:00Z'],
    ['America/New_York', '2026-11-01T06:00Z'],
    ['Australia/Lord_Howe', '2026-04-04T15:00Z'],
  );
  const offset = fc.integer({ min: -7_200_000, max: 7_200_000 });
  fc.assert(
    fc.property(
      fc.array(field, { minLength: 5, maxLength: 6 }),
      change,
      offset,
      (fields, [timezone, at], ms) => {
        const [cron, after] = [parseCron(fields.join(' ')), Date.parse(at) + ms];
        if (cron === undefined) expect(cronProblem(fields.join(' '))).toMatch(/\w/);
        else expect(nextTime({ cron, timezone }, after)).toBeGreaterThan(after);
      },
    ),
  );
});
