import type { Context } from '@rollcall/handler';
import type { Readiness } from './readiness.ts';

/** Logs a change in the health check's result. */
export function logCheck(
  log: Context<unknown>['log'],
  { ready, since, lastProblem }: Readiness,
  before: Readiness,
  fields: object = {},
): void {
  if (lastProblem === undefined) {
    if (!before.ready) log.info({ ...fields, ms: since - before.since }, 'the app is ready');
  } else if (before.ready) {
    log.warn(
      { problem: lastProblem },
      ready ? 'the app failed a health check' : 'the app is no longer ready',
    );
  } else {
    log.info({ problem: lastProblem }, 'the app is not ready yet');
  }
}
