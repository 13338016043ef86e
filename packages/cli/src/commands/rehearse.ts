/** The rehearsal of `rollcall deploy`. */

import type { App } from '@rollcall/app-file';
import {
  type CheckedPlan,
  CliError,
  type DriverContext,
  type History,
  msg,
  type Risk,
  suggest,
  type Text,
} from '@rollcall/deploy';
import { type RehearsalReport, rehearsalRisks, rehearse } from '@rollcall/deploy/internal';
import { rehearsalText } from '../output/rehearsal-text.ts';
import { createPaint } from '../output/text.ts';
import type { CommandHost } from './command.ts';

export interface RehearsalOptions {
  /** No deploy follows. */
  readonly rehearse?: boolean;
  readonly 'skip-rehearsal'?: boolean;
  readonly json?: boolean;
}

/**
 * Rehearses a plan, and prints the report. It releases the cluster's lock.
 *
 * @returns the findings that a deploy marks
 * @throws CliError also `REHEARSAL_FAILED`
 */
export async function runRehearsal(
  { app, plan }: { readonly app: App; readonly plan: CheckedPlan },
  context: DriverContext,
  options: RehearsalOptions,
  host: CommandHost,
): Promise<Risk[]> {
  const paths = new Map(app.services.map(({ service, rehearsePaths = [] }) => [service, rehearsePaths]));
  try {
    const report = await rehearse(plan, paths, context);
    host.progress.end();
    if (options.json) host.printJson(report);
    else host.stdout.write(rehearsalText(app.name, report, Date.now(), createPaint(host.stdout)));
    // A new app must be able to deploy, so there the lack of data is only a finding.
    if (!report.hasPassed && (options.rehearse || !report.isInconclusive)) throw failure(report);
    return rehearsalRisks(report);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw error.withAdvice(
      `Production was not changed.${options.rehearse ? '' : ' To deploy anyway, add --skip-rehearsal.'}`,
    );
  }
}

export function reportPass(findings: readonly Risk[], { json }: RehearsalOptions, host: CommandHost): void {
  for (const { text } of findings) host.progress.warn(`${text}.`);
  if (!json) host.stdout.write('The rehearsal passed. Production was not changed.\n');
}

/** A deploy must not overwrite the rollback that someone has made in the meantime. @throws CliError `REHEARSAL_FAILED` */
export function requireSameRelease<State extends { readonly history: History }>(
  before: State,
  after: State,
): State {
  const [rehearsed, current] = [before, after].map(({ history }) => history.current?.number);
  if (rehearsed === current) return after;
  throw new CliError(
    'REHEARSAL_FAILED',
    `another command has replaced release ${rehearsed} during the rehearsal`,
    {
      advice: msg`Nothing was deployed. See ${suggest('releases')}, and run the command again.`,
    },
  );
}

function failure({ isInconclusive, snapshots, newRelease, runningRelease }: RehearsalReport): CliError {
  const error = (reason: string, advice: Text) =>
    new CliError('REHEARSAL_FAILED', `in the rehearsal, ${reason}`, { advice });
  if (isInconclusive)
    return error(
      'nothing was tested on data, because the snapshots are empty',
      'Rehearse again once the app has data. Until then, a migration has none to harm.',
    );
  if (!newRelease)
    return error(
      'a migration failed',
      snapshots.every(({ isFresh }) => isFresh)
        ? 'Its output is above.'
        : msg`Its output is above. If you correct production's data, run ${suggest('backup')} before you try again.`,
    );
  if (newRelease.failures.length > 0 || runningRelease.failures.length === 0)
    return error(
      'the new release did not work',
      'If that surprises you, note that the copy has no workers and no access to the internet.',
    );
  return error(
    'the migration broke the running release',
    'Clients would get errors during the deploy, and after a rollback. First deploy a release that works with both schemas.',
  );
}
