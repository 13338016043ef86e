import { setTimeout as sleep } from 'node:timers/promises';
import type { SecretTexts } from '../../cluster/secrets.ts';
import { containerName, type Spec } from '../../model/container.ts';
import type { EngineContainer } from '../../model/engine-container.ts';
import { CliError } from '../../model/errors.ts';
import { oneOffContainers } from '../../model/one-off.ts';
import type { DeployContext } from '../context.ts';
import { createOneOff } from './create.ts';

const POLL_MS = 100;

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
  const leftover = await findLeftover(name, context);
  if (leftover?.state === 'created') await engine.remove(leftover.id);
  else if (leftover) {
    progress.done(name, 'was started by an interrupted command; waiting for that run first');
    progress.done(name, `the earlier run exited with code ${await finish(leftover.id, context)}`);
  }
  signal.throwIfAborted();
  const id = await createOneOff({ node: name, role: 'backend', spec, imageId, oneOff: { command } }, context);
  try {
    await engine.start(id);
  } catch (error) {
    // If only the response was lost, the job is running.
    if ((await engine.life(id)).state === 'created') await engine.remove(id);
    throw error;
  }
  return await finish(id, context);
}

/** @throws CliError `NAME_TAKEN` */
async function findLeftover(job: string, context: DeployContext): Promise<EngineContainer | undefined> {
  const name = containerName(context.name, job);
  const { all } = await context.read();
  const holder = all.find((each) => each.name === name);
  if (!holder || oneOffContainers(context.name, all).includes(holder)) return holder;
  throw new CliError('NAME_TAKEN', `the name "${name}" is taken by another container (${holder.state})`, {
    advice: 'Remove or rename it.',
  });
}

/** Prints a container's output until it exits, and removes it. @returns its exit code */
async function finish(id: string, { engine, progress, signal }: DeployContext): Promise<number> {
  for await (const line of engine.logs(id, { follow: true, tail: 'all', signal }))
    progress.print(`${line}\n`);
  // The log also ends on an interruption, and a moment before the engine records the exit.
  for (;;) {
    signal.throwIfAborted();
    const { state, exitCode } = await engine.life(id);
    if (state !== 'running' && state !== 'paused') {
      await engine.remove(id);
      return exitCode;
    }
    await sleep(POLL_MS, undefined, { signal });
  }
}
