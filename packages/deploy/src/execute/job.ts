import { containerName, type DesiredContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { HOLDER_LABEL, oneOffContainers } from '../model/one-off.ts';
import type { Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import type { Workload } from '../state/workload.ts';
import { poll } from '../support/async.ts';
import { createOneOff, requireExisting } from './containers.ts';
import { planJobVolumes } from './job-volumes.ts';
import type { StepContext } from './step-context.ts';

const POLL_MS = 100;

/**
 * Runs a service's `before-deploy` in a one-off container, and prints its output. An interruption leaves it running,
 * because a migration that is killed halfway may leave the database in a state that no release expects.
 *
 * @throws CliError `JOB_FAILED`
 */
export async function runHook(workload: Workload, step: StepContext): Promise<void> {
  const { service, spec } = workload;
  const context = { ...step, ...(await step.read()) };
  const { engine, progress, signal } = context;
  progress.done(service, 'running before-deploy');
  // The name is fixed, so that two runs never overlap.
  const name = `${service}-before-deploy`;
  requireFreeName(name, context);
  const imageId = await context.imageOf(workload);
  const oneOff = { command: spec.beforeDeploy ?? [] };
  const container = { node: name, role: 'backend', spec, imageId, oneOff } as const;
  const { slot, emptyPaths } = planJobVolumes(container, await engine.imageVolumes(imageId), context);
  if (emptyPaths.length > 0) {
    progress.warn(
      `${name} gets an empty anonymous volume at ${emptyPaths.join(', ')}, which no node will see. ` +
        'To keep what it writes there, name the volume under `volumes`.',
    );
  }
  signal.throwIfAborted();
  const id = await createOneOff({ ...container, ...(slot !== undefined && { slot }) }, context);
  try {
    await engine.start(id);
  } catch (error) {
    // If only the response was lost, the job is running.
    if ((await engine.life(id)).state === 'created') await engine.remove(id);
    throw error;
  }
  await requireSuccess(`before-deploy of ${service}`, finish(id, context), context);
  progress.done(service, 'before-deploy succeeded');
}

/** Waits for a service that runs to completion. @throws CliError `JOB_FAILED` */
export async function untilCompleted(job: DesiredContainer, context: StepContext): Promise<void> {
  const { id } = await requireExisting(job, context);
  await requireSuccess(`the job ${job.spec.service}`, followToExit(id, context), context);
  context.progress.done(job.node, 'completed');
}

async function requireSuccess(what: string, exit: Promise<number>, { journal }: StepContext): Promise<void> {
  journal.migrations.set(what, false);
  const exitCode = await exit;
  journal.migrations.set(what, exitCode === 0);
  if (exitCode === 0) return;
  throw new CliError('JOB_FAILED', `${what} exited with code ${exitCode}`, {
    advice: 'Its output is above. No node was replaced.',
  });
}

/** Waits for the jobs that interrupted commands have left, prints their output, and removes them. */
export async function finishJobs(context: DeployContext): Promise<void> {
  const { engine, progress } = context;
  const jobs = oneOffContainers(context.name, context.all).filter(({ labels }) => !(HOLDER_LABEL in labels));
  for (const { id, name, state } of jobs) {
    if (state === 'created') {
      await engine.remove(id);
      continue;
    }
    progress.done(name, 'was started by an interrupted command; waiting for that run first');
    progress.done(name, `the earlier run exited with code ${await finish(id, context)}`);
  }
}

/** @throws CliError `NAME_TAKEN` */
function requireFreeName(job: string, cluster: Cluster): void {
  const name = containerName(cluster.name, job);
  const holder = cluster.all.find((each) => each.name === name);
  if (!holder) return;
  throw new CliError('NAME_TAKEN', `the name "${name}" is taken by another container (${holder.state})`, {
    advice: 'Remove or rename it.',
  });
}

/** Prints a container's output until it exits, and removes it. @returns its exit code */
async function finish(id: string, context: DeployContext): Promise<number> {
  const exitCode = await followToExit(id, context);
  // An interruption may have cut the output short, so the container stays for the next command to print.
  context.signal.throwIfAborted();
  await context.engine.remove(id);
  return exitCode;
}

/** Prints a container's output until it exits. @returns its exit code */
export async function followToExit(
  id: string,
  context: DeployContext,
  print = (line: string) => context.progress.print(`${line}\n`),
): Promise<number> {
  const { engine, signal } = context;
  for await (const line of engine.logs(id, { follow: true, tail: 'all', signal })) print(line);
  // The log also ends on an interruption, and a moment before the engine records the exit.
  return await poll(context, { everyMs: POLL_MS }, async () => {
    const { state, exitCode } = await engine.life(id);
    return state !== 'running' && state !== 'paused' && exitCode;
  });
}
