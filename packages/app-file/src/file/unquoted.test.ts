import { expect, it } from 'vitest';
import { unquotedSchedules } from './unquoted.ts';

const advice = (line: string) =>
  unquotedSchedules({ path: '/shop/compose.yaml', text: `report:\n  ${line}\n` });

it.each(['schedule: */5 * * * *', 'schedule: * * * * *', 'x-rollcall: { schedule: @daily }'])(
  'explains %j',
  (line) => {
    expect(advice(line)).toEqual([
      expect.stringContaining('compose.yaml, line 2: put the schedule in quotes'),
    ]);
  },
);

it.each(['schedule: "*/5 * * * *"', 'schedule: 0 6 * * *', 'schedule: *nightly', '# schedule: @daily'])(
  'accepts %j',
  (line) => {
    expect(advice(line)).toEqual([]);
  },
);
