/** Reads and controls the services that have a schedule. Their nodes share a volume, so any of them speaks for all. */
import { SCHEDULE_DIRECTORY } from '@rollcall/backend';
import {
  PAUSED_FILE,
  REQUESTED_FILE,
  type Run,
  type ScheduleStatus,
  scheduleProblems,
  scheduleStatus,
} from '@rollcall/schedule';
import * as v from 'valibot';
import { execProgram } from '../engine/exec-program.ts';
import type { FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { hasSchedule } from '../model/schedule.ts';
import { all, poll, type Waiting } from '../support/async.ts';
import { didYouMean } from '../support/closest.ts';
import { msg, suggest } from '../support/message.ts';
import type { Cluster } from './cluster.ts';
import type { DeployContext } from './context.ts';
import { isDrained, type ReadStatus, readStatus } from './node-status.ts';

const POLL_MS = 500;
/** How long a node may take to notice a change, which it looks for every second. */
const RESPONSE_TIMEOUT_MS = 60_000;

export interface ScheduledJob {
  readonly service: string;
  /** Undefined if it has no node that starts runs. */
  readonly active: { readonly container: FoundContainer; readonly status: ScheduleStatus } | undefined;
  /** The last success of a backup, which may have been outside its schedule. Only the monitor knows it. */
  readonly succeededAt?: number | undefined;
}

type JobContext = Waiting & Pick<DeployContext, 'progress'> & { read(): Promise<Cluster> };

const jobStatus = v.object({ schedule: scheduleStatus });

function scheduleOf(status: ReadStatus | undefined): ScheduleStatus | undefined {
  const parsed = v.safeParse(jobStatus, status?.roleStatus);
  return parsed.success ? parsed.output.schedule : undefined;
}

/** Describes a failed or overdue run. The result is empty for other nodes. */
export function jobProblems(status: ReadStatus | undefined, now: number): string[] {
  const schedule = scheduleOf(status);
  return schedule ? scheduleProblems(schedule, now).map(({ text }) => text) : [];
}

function jobNames({ containers }: Cluster): string[] {
  return [...new Set(containers.flatMap(({ spec, service }) => (hasSchedule(spec) && service) || []))].sort();
}

export async function readJobs(cluster: Cluster): Promise<ScheduledJob[]> {
  return await all(jobNames(cluster), (service) => readJob(cluster, service));
}

/** @throws CliError `SERVICE_UNKNOWN` */
export async function readJob(cluster: Cluster, service: string): Promise<ScheduledJob> {
  const names = jobNames(cluster);
  if (!names.includes(service)) {
    const problem = `the cluster "${cluster.name}" has no scheduled job "${service}"${didYouMean(service, names)}`;
    throw new CliError('SERVICE_UNKNOWN', problem, {
      advice: `Scheduled jobs: ${names.join(', ') || 'none'}.`,
    });
  }
  const newestFirst = cluster.containers
    .filter((each) => each.service === service && each.state === 'running')
    .sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
  for (const container of newestFirst) {
    const node = await readStatus(cluster.engine, container);
    const status = scheduleOf(node);
    if (status && !isDrained(node)) return { service, active: { container, status } };
  }
  return { service, active: undefined };
}

/** Resolves once the job's node has noticed. @throws CliError `NODE_DOWN`, `SERVICE_UNKNOWN` */
export async function setJobPaused(service: string, isPaused: boolean, context: JobContext): Promise<void> {
  await setFile(await context.read(), service, PAUSED_FILE, isPaused);
  await untilJob(service, context, (status) => status.isPaused === isPaused);
}

/**
 * Requests a run, which follows any current one, and waits for its result, even across a deploy.
 *
 * @throws CliError `NODE_DOWN`, `SERVICE_UNKNOWN`
 */
export async function runJobNow(service: string, context: JobContext): Promise<Run> {
  const before = await setFile(await context.read(), service, REQUESTED_FILE, true);
  context.progress.waiting(`the run of ${service}; Ctrl-C does not affect it`);
  const isNew = ({ number }: Run) => number > (before.runs[0]?.number ?? 0);
  return await untilJob(service, context, ({ runs }) =>
    runs.findLast((run) => isNew(run) && run.isRequested && run.outcome !== 'running'),
  );
}

/** @returns the job's status before the change */
async function setFile(
  cluster: Cluster,
  service: string,
  file: string,
  exists: boolean,
): Promise<ScheduleStatus> {
  const { active } = await readJob(cluster, service);
  if (!active) throw unavailable(service, 'its node is stopped, starting or drained');
  // `touch` would fail on a file that belongs to the user of an earlier release.
  const program = exists ? ['sh', '-c', '[ -e "$0" ] || : > "$0"'] : ['rm', '-f'];
  const command = [...program, `${SCHEDULE_DIRECTORY}/${file}`];
  const result = await execProgram(cluster.engine, active.container.id, 'busybox', command);
  if (result?.exitCode === 0) return active.status;
  throw unavailable(service, result?.stderr.trim() ?? 'its node has stopped');
}

/** The timeout does not count while a run is in progress, because that has its own. */
async function untilJob<Found>(
  service: string,
  context: JobContext,
  find: (status: ScheduleStatus) => Found | false | undefined,
): Promise<Found> {
  const { clock } = context;
  let busyAt = clock.now();
  return await poll<Found>(context, { everyMs: POLL_MS }, async () => {
    const { status } = (await readJob(await context.read(), service)).active ?? {};
    const result = status && find(status);
    if (result) return result;
    if (status?.error !== undefined) throw unavailable(service, status.error);
    if (status && isBusy(status)) busyAt = clock.now();
    if (clock.now() - busyAt > RESPONSE_TIMEOUT_MS) throw unavailable(service, 'its node does not respond');
    return undefined;
  });
}

function isBusy(status: ScheduleStatus): boolean {
  const isOverdue = scheduleProblems(status, Date.now()).some(({ kind }) => kind === 'overdue');
  return status.runs[0]?.outcome === 'running' && !isOverdue;
}

function unavailable(service: string, why: string): CliError {
  return new CliError('NODE_DOWN', `the job ${service} is unavailable: ${why}`, {
    advice: msg`See ${suggest('ps')}.`,
  });
}
