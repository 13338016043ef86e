import { msg, type ScheduledJob, type Text } from '@rollcall/deploy';
import { type Run, type ScheduleStatus, scheduleProblems, timeText } from '@rollcall/schedule';
import { age, list, type Paint, table } from './text.ts';

/** `rollcall jobs --json` prints a list of these. Times are in ISO 8601. */
export function jobLine(job: ScheduledJob, now: number) {
  const { container, status } = job.active ?? {};
  const iso = (at: number | undefined) => (at === undefined ? null : new Date(at).toISOString());
  return {
    service: job.service,
    node: container?.node ?? null,
    schedule: status?.cron ?? null,
    timezone: status?.timezone ?? null,
    isPaused: status?.isPaused ?? null,
    nextAt: iso(status?.nextAt),
    problems: problemsOf(job, now),
    runs: (status?.runs ?? []).map((run) => ({
      number: run.number,
      scheduledAt: iso(run.scheduledAt),
      startedAt: iso(run.startedAt),
      endedAt: iso(run.endedAt),
      outcome: run.outcome,
      reason: run.reason ?? null,
    })),
  };
}

export function jobsText(jobs: readonly ScheduledJob[], now: number, paint: Paint): Text {
  const rows = jobs.map(({ service, active, succeededAt }) => {
    if (!active) return [service, '-', '-', '-', '-'];
    const { cron, timezone, runs } = active.status;
    const never = succeededAt ? `never (a command backed up ${age(now - succeededAt)} ago)` : 'never';
    const last = runs[0] ? `${age(now - runs[0].startedAt)} ago, ${painted(runs[0], paint)}` : never;
    return [service, cron, timezone, nextText(active.status, now), last];
  });
  const problems = jobs.flatMap((job) => problemsOf(job, now).map((text) => `${job.service}: ${text}`));
  const overview = table(['JOB', 'SCHEDULE', 'TIME ZONE', 'NEXT RUN', 'LAST RUN'], rows);
  return problems.length > 0 ? msg`${overview}\n${list('Problems', problems, paint)}` : overview;
}

export function runsText(jobs: readonly ScheduledJob[], paint: Paint): string {
  const rows = jobs
    .flatMap(({ active }) => active?.status.runs ?? [])
    .map((run) => [
      String(run.number),
      timeText(run.startedAt),
      run.isRequested ? 'request' : 'schedule',
      run.endedAt === undefined ? '-' : age(run.endedAt - run.startedAt),
      painted(run, paint),
    ]);
  return rows.length > 0 ? `\n${table(['RUN', 'STARTED', 'BY', 'DURATION', 'RESULT'], rows)}` : '';
}

export function outcomeText({ outcome, reason }: Run): string {
  return reason ? `${outcome} (${reason})` : outcome;
}

function painted(run: Run, paint: Paint): string {
  if (run.outcome === 'running') return run.outcome;
  return paint(run.outcome === 'succeeded' ? 'green' : 'red', outcomeText(run));
}

function nextText({ isRequested, isPaused, nextAt }: ScheduleStatus, now: number): string {
  if (isRequested) return 'requested';
  if (isPaused) return 'paused';
  if (nextAt === undefined) return '-';
  return `${timeText(nextAt)} (${nextAt > now ? `in ${age(nextAt - now)}` : 'due'})`;
}

function problemsOf({ active, succeededAt }: ScheduledJob, now: number): string[] {
  if (!active) return ['it starts no runs, because its node is stopped, starting or drained'];
  const { status } = active;
  return [status.error ?? [], scheduleProblems(status, now, succeededAt).map(({ text }) => text)].flat();
}
