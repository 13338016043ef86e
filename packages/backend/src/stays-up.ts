import { setTimeout as pause } from 'node:timers/promises';
import type { Supervisor } from '@rollcall/supervision';
import { type CheckResult, type FailedCheck, PASSED } from './check.ts';

/** A broken app usually exits within this time. */
const STEADY_MS = 2_000;

/** Passes once the s6 services have been up for `steadyMs`, and waits for that if necessary. Never rejects. */
export async function staysUp(
  supervisor: Pick<Supervisor, 'status'>,
  names: readonly string[],
  signal: AbortSignal,
  steadyMs = STEADY_MS,
): Promise<CheckResult> {
  const statuses = () => Promise.all(names.map((name) => supervisor.status(name)));
  try {
    const before = await statuses();
    const down = before.find(({ up }) => !up);
    if (down) return notUp(down.name);
    // Use the absolute value, because the clock may be set back.
    const ages = before.map(({ since }) => Math.abs(Date.now() - since));
    const leftMs = steadyMs - Math.min(...ages);
    if (leftMs <= 0) return PASSED;
    await pause(leftMs, undefined, { signal });
    const after = await statuses();
    const exited = after.find(({ up, pid }, index) => !up || pid !== before[index]?.pid);
    return exited ? notUp(exited.name) : PASSED;
  } catch (error) {
    return failed((error as Error).message);
  }
}

const failed = (problem: string): FailedCheck => ({ passed: false, problem, refused: true });
// The message is the same for every exit, because each changed message is logged.
const notUp = (name: string) => failed(`${name} keeps exiting`);
