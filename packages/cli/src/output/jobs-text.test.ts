import type { ScheduledJob } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { jobsText } from './jobs-text.ts';

it.each([
  [undefined, /never\n/],
  [1_000, /never \(a command backed up 9 s ago\)/],
])('shows a backup outside the schedule, as `ps` does (%s)', (succeededAt, text) => {
  const active = { status: { cron: 'manual', timezone: 'UTC', runs: [] } };
  const job = { service: 'backup-db', active, succeededAt } as unknown as ScheduledJob;
  expect(String(jobsText([job], 10_000, (_, plain) => plain))).toMatch(text);
});
