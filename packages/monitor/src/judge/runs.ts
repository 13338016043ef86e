import { type ScheduleStatus, scheduleProblems } from '@rollcall/schedule';
import type { Observation } from '../observe/observation.ts';
import type { NodeService } from '../protocol.ts';
import { isFull } from './disks.ts';
import { excused, type Finding, OUTAGE_DELAY } from './finding.ts';
import { nodesOf } from './instances.ts';

/** The nodes of a job share their state. A drained one starts no runs on purpose. */
export function scheduleOf(job: NodeService, seen: Observation): ScheduleStatus | undefined {
  return nodesOf(job, seen).find(({ report }) => report?.schedule && !report.isDrained)?.report?.schedule;
}

/** @param succeededAt the last success, which for a backup may have been outside its schedule */
export function judgeRuns(job: NodeService, succeededAt: number | undefined, seen: Observation): Finding {
  const schedule = scheduleOf(job, seen);
  if (!schedule) return 'unknown';
  const { kind, service } = job;
  const common = { kind, subject: service, resolution: `${service} works again.`, recovery: 2 };
  if (schedule.error !== undefined) {
    const text = `${service} starts no runs, because it cannot write to its volume.`;
    return excused({ ...common, text, delay: OUTAGE_DELAY }, seen.disks.some(isFull));
  }
  const ended = schedule.runs.find(({ outcome }) => outcome !== 'running');
  const isSuperseded = ended !== undefined && (succeededAt ?? 0) > ended.startedAt;
  const problem = scheduleProblems(schedule, seen.now).find(
    (each) => each.kind !== 'failed' || !isSuperseded,
  );
  if (!problem) return ended ? 'good' : 'unknown';
  // After a jump of the clock, a scheduler needs a moment to catch up.
  return {
    ...common,
    text: `${service}: ${problem.text}.`,
    delay: problem.kind === 'failed' ? 1 : OUTAGE_DELAY,
  };
}
