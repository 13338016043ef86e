/** Compose's `post_start` and `pre_stop`. As under Compose, they do not run when the engine itself restarts a container. */

import type { FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import type { ContainerHook } from '../model/extra-settings.ts';
import type { DeployContext } from '../state/context.ts';
import { within } from '../support/async.ts';

type Hooked = Pick<FoundContainer, 'id' | 'node' | 'spec'>;

/** @throws CliError `JOB_FAILED` */
export async function runPostStart({ id, node, spec }: Hooked, context: DeployContext): Promise<void> {
  const failure = await firstFailure(id, spec?.extras?.postStart, context);
  if (failure === undefined) return;
  // The next deploy starts a stopped container, and so runs the command again.
  await context.engine.stop(id);
  throw new CliError('JOB_FAILED', `post_start of ${node} ${failure}`, { advice: 'Its output is above.' });
}

/** A failure is only reported, because the container could otherwise never be replaced. */
export async function runPreStop(
  { id, node, spec, state }: FoundContainer,
  context: DeployContext,
): Promise<void> {
  const failure = state === 'running' && (await firstFailure(id, spec?.extras?.preStop, context));
  if (failure) context.progress.warn(`pre_stop of ${node} ${failure}.`);
}

async function firstFailure(
  id: string,
  hooks: readonly ContainerHook[] | undefined,
  { engine, progress, clock, readyTimeoutMs }: DeployContext,
): Promise<string | undefined> {
  for (const { command, ...options } of hooks ?? []) {
    const result = await within(clock, readyTimeoutMs, engine.exec(id, command, options));
    if (!result) return 'did not finish: the container has exited, or --ready-limit has passed';
    progress.print(`${result.stdout}${result.stderr}`);
    if (result.exitCode !== 0) return `exited with code ${result.exitCode}`;
  }
  return undefined;
}
