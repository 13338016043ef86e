import { type ScheduleStatus, scheduleProblems } from '@rollcall/schedule';
import type { Observation } from '../observe/observation.ts';
import type { NodeService } from '../protocol.ts';
import { isFull } from './disks.ts';
import { excused, type Finding, HOUR, MINUTE, OUTAGE_DELAY } from './finding.ts';
import { nodesOf } from './instances.ts';

const DAY_MS = 86_400_000;
/** A run may succeed between a node's report and the message about it. */
const REPORT_AGE_MS = 30_000;

/** The nodes of a job share their state. A drained one starts no runs on purpose. */
export function scheduleOf(job: NodeService, seen: Observation): ScheduleStatus | undefined {
  return nodesOf(job, seen).find(({ report }) => report?.schedule && !report.isDrained)?.report?.schedule;
}

/**
 * @param succeededAt the last success of a backup, which may have been outside its schedule
 * @param since the start of the job's open problem. Only a later success ends it.
 */
export function judgeRuns(
  job: NodeService,
  succeededAt: number | undefined,
  since: number | undefined,
  seen: Observation,
): Finding {
  const schedule = scheduleOf(job, seen);
  if (!schedule) return 'unknown';
  const { kind, service } = job;
  const common = { kind, subject: service, resolution: `${service} works again.`, recovery: 2 };
  if (schedule.error !== undefined) {
    const text = `${service} starts no runs, because it cannot write to its volume.`;
    return excused({ ...common, text, delay: OUTAGE_DELAY }, seen.disks.some(isFull));
  }
  const [problem] = scheduleProblems(schedule, seen.now, succeededAt);
  const hasRecovered = (succeededAt ?? schedule.succeededAt ?? 0) > (since ?? 0) - REPORT_AGE_MS;
  if (!problem) return hasRecovered ? 'good' : 'unknown';
  // After a jump of the clock, a scheduler needs a moment to catch up.
  return {
    ...common,
    text: `${service}: ${problem.text}.`,
    delay: problem.kind === 'failed' ? 1 : OUTAGE_DELAY,
  };
}

/** Finds what would otherwise stay silent forever: a node without reports, and a backup that nobody has resumed. */
export function judgeSilence(job: NodeService, succeededAt: number | undefined, seen: Observation): Finding {
  const { kind, service } = job;
  const nodes = nodesOf(job, seen);
  if (nodes.length === 0) return 'unknown';
  const common = { kind, subject: service, resolution: `${service} is active and monitored again.` };
  if (nodes.every(({ report }) => !report)) {
    const text = `The runs of ${service} are not monitored, because its node sends no reports. It may need an upgrade.`;
    return { ...common, text, delay: 10 * MINUTE };
  }
  if (kind !== 'backup' || scheduleOf(job, seen)?.isPaused === false) return 'good';
  if (seen.now - (succeededAt ?? 0) < DAY_MS) return 'unknown';
  return {
    ...common,
    text: `${service} is paused or drained, and has taken no backup in the last day.`,
    delay: HOUR,
  };
}
