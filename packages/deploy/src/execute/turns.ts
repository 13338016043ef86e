import { CliError } from '../model/errors.ts';
import type { RunningTurn } from '../state/context.ts';
import type { Clock } from '../support/async.ts';
import { Streak } from '../verify/readiness/timeouts.ts';
import type { Turn } from './steps.ts';

/** Many apps exit if their database is not up, although their file only requires that it has started. */
const HEAD_START_MS = 10_000;
/** An attempt that began just before a dependency was ready may still fail. */
const LAST_ATTEMPT_MS = 5_000;

/**
 * Runs branches in their order, and lets later ones pass those that are stuck. After a failure, no other begins.
 *
 * @throws the first failure, once all branches that have begun are over
 */
export async function takeTurns(
  turns: readonly Turn[],
  clock: Clock,
  run: (index: number, turn: RunningTurn) => Promise<void>,
): Promise<void> {
  const begun = new Map<number, Promise<void>>();
  const advancing = new Set<number>();
  const endedAt = new Map<number, number>();
  const failures: unknown[] = [];

  function beginNext(): void {
    for (const [index, { after, afterStart, alongside }] of turns.entries()) {
      const isDue =
        after.every((each) => endedAt.has(each)) &&
        afterStart.every((each) => begun.has(each)) &&
        [...advancing].every((each) => alongside.includes(each));
      if (!isDue || begun.has(index) || failures.length > 0) continue;
      advancing.add(index);
      begun.set(
        index,
        runBranch(
          index,
          afterStart.filter((each) => !endedAt.has(each)),
        ),
      );
    }
  }

  async function runBranch(index: number, unready: readonly number[]): Promise<void> {
    const starting = new Streak(clock.now);
    await run(index, {
      report(isStarting) {
        if (starting.ms(isStarting) < HEAD_START_MS) advancing.add(index);
        else if (advancing.delete(index)) beginNext();
      },
      isEarly: () =>
        unready.some((each) => clock.now() < (endedAt.get(each) ?? clock.now()) + LAST_ATTEMPT_MS),
    }).catch((error: unknown) => failures.push(error));
    advancing.delete(index);
    endedAt.set(index, clock.now());
    beginNext();
  }

  beginNext();
  // This also visits the branches that begin in the meantime.
  for (const branch of begun.values()) await branch;
  if (failures.length === 0) return;
  const [first, ...others] = failures;
  if (!(first instanceof CliError)) throw first;
  // The first may only have been waiting for one of the others.
  const more = others.flatMap((each) =>
    each instanceof CliError && each.message !== first.message
      ? [`Also, ${each.message}.`, ...each.adviceText]
      : [],
  );
  throw more.length > 0 ? first.withAdvice(...more) : first;
}
