import { once } from 'node:events';
import { readFile, unlink } from 'node:fs/promises';
import type { ConfigOf, Context, DrainBudget, RunningRole, settings } from '@rollcall/handler';
import { type Run, Scheduler, type ScheduleStatus } from '@rollcall/schedule';
import { FAILURE_FILE, type JobConfig, SCHEDULE_DIRECTORY } from './job-variables.ts';
import type { BackendConfig } from './variables.ts';
import type { WorkerStatus } from './worker.ts';

export interface JobStatus extends Pick<WorkerStatus, 'service' | 'state' | 'hasEnded'> {
  /** Absent until the node has read its volume. */
  readonly schedule?: ScheduleStatus;
}

type JobContext = Context<BackendConfig & JobConfig>;

/** The time for s6 to restart a killed handler, and to stop the processes that its run leaves behind. */
const RECOVERY_MS = 15_000;

/**
 * A node that runs its app at cron times. To a deploy it is a worker, whose drain waits for the current run. A failed
 * run leaves it healthy and ready, or else the deploy of a fix would fail too.
 */
export class Job implements RunningRole {
  readonly #context: JobContext;
  readonly #app: string;
  readonly #scheduler: Scheduler;
  #schedule: ScheduleStatus | undefined;
  #isDraining: boolean;
  #isRunning = false;

  /** @param app the s6 service that each run starts */
  static async start(context: JobContext, app: string, cron: string): Promise<Job> {
    // The run of a previous handler has lost its lock and its timeout.
    if (context.before) await context.services.down(app);
    return new Job(context, app, cron);
  }

  private constructor(context: JobContext, app: string, cron: string) {
    this.#context = context;
    this.#app = app;
    this.#isDraining = context.before?.isDraining ?? false;
    // The configuration of every role includes the node's settings.
    const { stopSeconds } = context.config as JobContext['config'] & ConfigOf<typeof settings>;
    this.#scheduler = new Scheduler({
      cron,
      timezone: context.config.scheduleTimezone,
      timeoutMs: context.config.scheduleTimeoutSeconds * 1000,
      // A restarted handler has stopped its own orphan, but it cannot tell whether the run was another node's.
      orphanMs: RECOVERY_MS + stopSeconds * 1000,
      directory: SCHEDULE_DIRECTORY,
      task: (signal, run) => this.#run(signal, run),
      onStatus: (status) => {
        this.#schedule = status;
        context.healthy(status.error && `it starts no runs, because it cannot record them: ${status.error}`);
      },
    });
    if (!this.#isDraining) this.#scheduler.start();
  }

  async drain({ signal, canceled }: DrainBudget): Promise<void> {
    this.#isDraining = true;
    const drained = this.#scheduler.drain();
    const over = canceled ? AbortSignal.any([signal, canceled]) : signal;
    if (!over.aborted) await Promise.race([drained, once(over, 'abort')]);
  }

  async undrain(): Promise<void> {
    this.#isDraining = false;
    this.#scheduler.start();
  }

  status(): JobStatus {
    const schedule = this.#schedule;
    const readiness = schedule && schedule.error === undefined ? 'ready' : 'starting';
    return {
      service: this.#context.config.service,
      state: this.#isDraining ? 'draining' : readiness,
      hasEnded: this.#isDraining && !this.#isRunning,
      ...(schedule && { schedule }),
    };
  }

  /** Shortens the status to what `scheduleProblems` needs, so that it fits in a packet. */
  report() {
    const { service, schedule } = this.status();
    if (!schedule) return { service };
    const runs = schedule.runs
      .slice(0, schedule.runs[0]?.outcome === 'running' ? 2 : 1)
      .map(({ scheduledAt: _, ...run }) => ({ ...run, reason: run.reason?.slice(0, 120) }));
    return {
      service,
      // A monitor may be older than this node, and rejects a report without these two keys.
      schedule: { ...schedule, cron: '', timezone: '', runs, error: schedule.error?.slice(0, 20) },
    };
  }

  async close(): Promise<void> {
    await this.#scheduler.close();
  }

  async #run(signal: AbortSignal, { number }: Run): Promise<void> {
    const { services, log } = this.#context;
    log.info(`run ${number} started`);
    this.#isRunning = true;
    try {
      await unlink(FAILURE_FILE).catch(() => {});
      const ended = await services.runOnce(this.#app, signal);
      if (!ended) throw new Error('it did not finish in time');
      if ('signal' in ended) throw new Error(`killed by ${ended.signal}`);
      if (ended.exitCode !== 0) throw new Error((await reportedCause()) ?? `exit code ${ended.exitCode}`);
      log.info(`run ${number} succeeded`);
    } catch (error) {
      log.error(`run ${number} failed: ${(error as Error).message}`);
      throw error;
    } finally {
      this.#isRunning = false;
    }
  }
}

/** Only a short line of printable ASCII reaches the status. */
async function reportedCause(): Promise<string | undefined> {
  return /^[ -~]{1,120}/.exec(await readFile(FAILURE_FILE, 'utf8').catch(() => ''))?.[0];
}
