import type { ServiceChange } from '../../execute/change.ts';
import { isLive, type Spec } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { mountPath } from '../../model/mounts.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import type { DriverContext } from '../../plan/driver.ts';
import { writtenMounts } from '../../plan/risks/data.ts';
import { History } from '../../state/releases/history.ts';
import { serviceContainers } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';
import { backupsAmong, runningBackups, runningWorkload } from '../backups/deployed.ts';
import { listSnapshots } from '../backups/program.ts';
import { dataVolumes } from '../backups/spec.ts';
import { dataMissing, listIfMissing, lostData, startEmptyOptions } from './missing.ts';
import { findPresence, type Presence } from './presence.ts';

/**
 * Rejects a command that starts a service without its data, such as a rollback after a failed recovery.
 *
 * @throws CliError `BACKUP_FAILED`, `DATA_MISSING`
 */
export async function requireData(
  changes: readonly Pick<ServiceChange, 'service' | 'count' | 'spec'>[],
  desired: DesiredApp,
  context: DriverContext,
): Promise<void> {
  // `decideData` has checked an app file before its images were built.
  if (desired.whole === 'deploy') return;
  const starting = changes.flatMap(({ service, count, spec = runningWorkload(service, context)?.spec }) =>
    count > 0 && spec?.isFromFile && !spec.isBuiltIn ? [{ service, spec }] : [],
  );
  await rejectUnfilled(
    starting.map(({ spec }) => spec),
    context,
  );

  const backups = [...runningBackups(context), ...backupsAmong(desired.workloads)];
  const [any] = backups;
  if (!any) return;
  const entries = starting.flatMap(({ service, spec }) => {
    const backup = backups.find((each) => each.spec.backup.service === service);
    return backup ? [{ ...backup.spec.backup, spec }] : [];
  });
  const found = await all(entries, (each) => findPresence(each, [], context));
  const data = found.filter(needsData);
  const { secrets = context.secrets } = desired;
  const { snapshots } = await listIfMissing(data, () => listSnapshots(any.spec, { ...context, secrets }));
  const lost = lostData(data, snapshots);
  if (lost.length === 0) return;
  throw dataMissing(lost, [
    'Nothing was changed.',
    ...lost.map(({ service, sources, left }) =>
      left.length > 0
        ? `${service} would move to ${sources.join(' and ')}. Deploy a Compose file with its current volumes instead.`
        : msg`To get the data of ${service} back, run ${suggest(`restore ${service}`)}.`,
    ),
    msg`To start without it, run ${suggest(`deploy ${startEmptyOptions(lost)}`)}.`,
  ]);
}

function needsData({ kind, state, sources, left }: Presence): boolean {
  // A release from before the service had a volume has no data to lose.
  if (left.length > 0) return sources.length > 0;
  // Unlike a database, a service may have no files. That must not block its rollback once it has crashed.
  return kind !== 'volumes' || state !== 'empty';
}

/** A recovery may have stopped before it created any backup node. */
async function rejectUnfilled(specs: readonly Spec[], context: DriverContext): Promise<void> {
  const used = writtenMounts(
    serviceContainers(context).filter((each) => isLive(each) && !each.spec?.isBuiltIn),
  );
  const idle = specs
    .flatMap((spec) => Object.values(dataVolumes(spec)))
    .map((source) => (source.startsWith('/') ? mountPath(source) : source))
    .filter((source) => !used.some((each) => each.source === source));
  if (idle.length === 0) return;
  const unfilled = (await History.read(context)).app.recovering?.find((source) => idle.includes(source));
  if (unfilled === undefined) return;
  throw new CliError('DATA_MISSING', `an unfinished recovery has yet to fill ${unfilled}`, {
    advice: msg`Run ${suggest('restore')} again.`,
  });
}
