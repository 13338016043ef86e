import type { Cluster } from '../../cluster/cluster.ts';
import type { SecretTexts } from '../../cluster/secrets.ts';
import { containerName, type Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { HOLDER_LABEL, oneOffContainers } from '../../model/one-off.ts';
import type { DeployContext } from '../context.ts';
import { followToExit } from '../follow-to-exit.ts';
import { createOneOff } from './create.ts';
import { planJobVolumes } from './job-volumes.ts';

type JobContext = Cluster & Pick<DeployContext, 'progress' | 'signal'>;

/** A command that runs unattended in a one-off container, such as a database migration. */
export interface Job {
  /** Names the container, so two jobs with the same name never run at once. */
  readonly name: string;
  readonly spec: Spec;
  readonly imageId: string;
  readonly command: readonly string[];
  /** Other secrets are taken from the existing containers. */
  readonly secrets?: SecretTexts;
}

/**
 * Runs a job and prints its output. An interruption leaves it running, because a migration that is killed halfway may
 * leave the database in a state that no release expects.
 *
 * @returns its exit code
 */
export async function runJob({ name, spec, imageId, command }: Job, context: DeployContext): Promise<number> {
  const { engine, progress, signal } = context;
  requireFreeName(name, context);
  const container = { node: name, role: 'backend', spec, imageId, oneOff: { command } } as const;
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
  return await finish(id, context);
}

/** Waits for the jobs that interrupted commands have left, prints their output, and removes them. */
export async function finishJobs(context: JobContext): Promise<void> {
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
async function finish(id: string, context: JobContext): Promise<number> {
  const exitCode = await followToExit(id, context);
  // An interruption may have cut the output short, so the container stays for the next command to print.
  context.signal.throwIfAborted();
  await context.engine.remove(id);
  return exitCode;
}
