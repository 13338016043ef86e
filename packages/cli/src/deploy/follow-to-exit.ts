import { setTimeout as sleep } from 'node:timers/promises';
import type { DeployContext } from './context.ts';

const POLL_MS = 100;

/** Prints a container's output until it exits. @returns its exit code */
export async function followToExit(
  id: string,
  { engine, progress, signal }: Pick<DeployContext, 'engine' | 'progress' | 'signal'>,
): Promise<number> {
  for await (const line of engine.logs(id, { follow: true, tail: 'all', signal }))
    progress.print(`${line}\n`);
  // The log also ends on an interruption, and a moment before the engine records the exit.
  for (;;) {
    const { state, exitCode } = await engine.life(id);
    if (state !== 'running' && state !== 'paused') return exitCode;
    await sleep(POLL_MS, undefined, { signal });
  }
}
