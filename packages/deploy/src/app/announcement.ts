/** The message about a command's result. It never quotes an error, which may contain a log line or a URL. */

import type { MonitorRequest } from '@rollcall/monitor';
import { serviceChanges } from '../execute/change.ts';
import { FailedChange } from '../features/outcome/outcome.ts';
import { CliError, type CliErrorCode } from '../model/errors.ts';
import type { CheckedPlan } from '../plan/planning.ts';
import type { Release } from '../state/releases/release.ts';
import { abbreviate } from '../support/message.ts';

export interface Announcement {
  readonly kind: 'deploy' | 'rollback' | 'restore';
  /** Such as "restore of db". */
  readonly action: string;
}

export type CommandEvent = NonNullable<MonitorRequest['event']>;

const CAUSES: Partial<Record<CliErrorCode, string>> = {
  NOT_READY: 'a container did not become ready',
  NODE_DOWN: 'a container exited',
  BAD_RESPONSES: 'the new nodes responded with errors',
  JOB_FAILED: 'a migration or another job did not succeed',
  BACKUP_FAILED: 'a backup could not be saved or read',
  ENGINE_ABSENT: 'the connection to the server was lost',
};
const ROLLING_BACK: readonly CliErrorCode[] = ['NOT_READY', 'NODE_DOWN', 'BAD_RESPONSES'];

/** Only a command that changes the release announces itself. */
export function announcementOf({ desired, changes }: CheckedPlan): Announcement | undefined {
  if (!desired.record || changes.length === 0) return undefined;
  const { whole: kind = 'deploy' } = desired;
  const services = serviceChanges(changes).filter(({ spec }) => !spec?.isBuiltIn);
  const names = abbreviate([...new Set(services.map(({ service }) => service))]);
  return { kind, action: names ? `${kind} of ${names}` : kind };
}

/**
 * @param error undefined after a success
 * @param release undefined unless the app runs one whole release
 */
export function eventOf(
  { kind, action }: Announcement,
  error: unknown,
  release: Release | undefined,
): CommandEvent {
  const { down = [], hasMigrated = false } = error instanceof FailedChange ? error : {};
  const runs = kind !== 'restore' && down.length === 0 && release;
  const state = [
    hasMigrated && ' A migration ran, and was not reverted.',
    down.length > 0 && ` The app is not serving correctly: check ${abbreviate([...new Set(down)])}.`,
    runs && ` The app runs release ${runs.number}${runs.commit ? ` (commit ${runs.commit})` : ''}.`,
  ]
    .filter(Boolean)
    .join('');
  if (error === undefined) return { kind, status: 'succeeded', text: `The ${action} finished.${state}` };
  if (!(error instanceof CliError))
    return { kind, status: 'failed', text: `The ${action} was interrupted.${state}` };
  const verb = runs && kind === 'deploy' && ROLLING_BACK.includes(error.code) ? 'was rolled back' : 'failed';
  return {
    kind,
    status: 'failed',
    text: `The ${action} ${verb}: ${CAUSES[error.code] ?? error.code}.${state}`,
  };
}
