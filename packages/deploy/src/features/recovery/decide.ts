/** Decides which services a deploy may start empty, and which ones a recovery fills. It does no I/O. */
import type { Result, Snapshot } from '@rollcall/backup';
import { CliError } from '../../model/errors.ts';
import { type Risk, riskyChanges } from '../../model/risk.ts';
import { mountName } from '../../plan/risks/data.ts';
import { msg, suggest } from '../../support/message.ts';
import { requireBackedUp } from '../backups/deployed.ts';
import { snapshotFor, snapshotsById } from '../restore/choose.ts';
import { snapshotText } from '../restore/snapshot-text.ts';
import { dataMissing, lostData, startEmptyOptions } from './missing.ts';
import type { Presence } from './presence.ts';

export interface Situation extends Result<'list'> {
  readonly app: string;
  readonly data: readonly Presence[];
  /** The services that the user wants to start without their data. */
  readonly startEmpty: readonly string[];
  readonly hasRelease: boolean;
  /** An earlier recovery has not become a release. */
  readonly isResumed: boolean;
}

/** The arguments of `rollcall restore`. */
export interface RecoveryRequest {
  readonly services: readonly string[];
  /** Those of snapshots. Services without one get their newest. */
  readonly ids: readonly string[];
  readonly isPartial?: boolean;
}

interface Fill extends Presence {
  readonly snapshot: Snapshot;
  readonly isPartial?: boolean;
}

export interface Decision {
  /** Undefined for a plain deploy. */
  readonly fills?: readonly Fill[];
  /** These services begin a new history, next to the snapshots that they have. */
  readonly restarts: readonly string[];
  readonly risks: readonly Risk[];
  readonly warnings: readonly string[];
}

/** Certificates never block anything, because a CA issues new ones. */
const isAppData = ({ kind }: Presence) => kind !== 'certificates';
const namesOf = (data: readonly { readonly service: string }[]) => data.map(({ service }) => service);
const latestOf = ({ service }: Presence, { snapshots }: Situation) =>
  snapshots.find((each) => each.service === service);

/** @throws CliError `DATA_MISSING` */
export function decideDeploy(situation: Situation): Decision {
  const { data, startEmpty, hasRelease } = situation;
  const missing = data.filter(({ state }) => state !== 'present');
  const saved = lostData(data, situation.snapshots);
  const blocked = saved.filter((each) => isAppData(each) && !startEmpty.includes(each.service));
  if (blocked.length > 0) {
    throw dataMissing(blocked, [
      msg`Nothing was changed. To deploy with that data, run ${suggest('restore')}.`,
      ...(blocked.some(({ left }) => left.length > 0)
        ? [msg`To include the latest changes, run ${suggest('backup')} first.`]
        : []),
      `To start without it, add ${startEmptyOptions(blocked)}. A second copy of the app needs its own name or repository.`,
    ]);
  }
  const unsaved = missing.filter(
    (each) =>
      !hasRelease && isAppData(each) && !latestOf(each, situation) && !startEmpty.includes(each.service),
  );
  const risks = unsaved.flatMap(({ service }) =>
    unclaimed(situation).map(
      (other) => `${service} starts empty, but the backups have ${other}, which may be its former name`,
    ),
  );
  return { restarts: namesOf(saved), risks: riskyChanges(risks), warnings: [] };
}

/** @throws CliError `BACKUP_ABSENT`, `SERVICE_UNKNOWN`, `USAGE`, `VOLUME_IN_USE` */
export function decideRecovery(request: RecoveryRequest, situation: Situation): Decision {
  const { app, data, snapshots, startEmpty, hasRelease, isResumed } = situation;
  requireHistory(situation);
  const chosen = snapshotsById(request.ids, snapshots);
  const named = [...request.services, ...namesOf(chosen)];
  requireBackedUp(named, namesOf(data));
  const contradicted = named.find((each) => startEmpty.includes(each));
  if (contradicted) throw new CliError('USAGE', `${contradicted} cannot both be restored and start empty`);
  const isNamed = (each: Presence) => named.includes(each.service) && !(isResumed && each.isInUse);
  const wanted = data.filter(
    (each) =>
      !startEmpty.includes(each.service) &&
      (each.state !== 'present' || each.left.length > 0 || isNamed(each)),
  );
  requireSnapshots(wanted, situation);
  const filled = wanted.filter((each) => latestOf(each, situation));
  if (filled.length === 0 && !isResumed) {
    throw new CliError('USAGE', `there is no missing data of ${app} to restore`, {
      advice: msg`To start the app with the data on the server, run ${suggest('deploy')}. To replace a service's data, run ${suggest('restore SERVICE')}.`,
    });
  }
  const busy = filled.find(({ isInUse }) => isInUse);
  if (busy) {
    throw new CliError(
      'VOLUME_IN_USE',
      `${busy.service} is in use, so it cannot be restored as part of a deploy`,
      {
        advice: msg`Run ${suggest(isAppData(busy) ? `down --service ${busy.service}` : 'down')}, which keeps the volumes, and try again.`,
      },
    );
  }
  const fills = filled.map((each) => ({
    ...each,
    snapshot: snapshotFor(each.service, chosen, snapshots),
    ...(request.isPartial && { isPartial: true }),
  }));
  const others = data.filter((each) => !filled.includes(each) && latestOf(each, situation));
  const kept = others.filter((each) => !hasRelease && isAppData(each) && each.state === 'present');
  const keeping = kept.map(
    ({ service }) => `${service} is not restored, and keeps the data that it has on this server`,
  );
  const risks = [...fills.flatMap((each) => fillRisks(each, situation)), ...(isResumed ? [] : keeping)];
  const skipped = hasRelease ? [] : unclaimed(situation);
  return {
    fills,
    restarts: namesOf(others.filter(({ state }) => state !== 'present')),
    risks: riskyChanges(risks).map((risk) => ({ ...risk, needsConsent: true })),
    warnings: [
      ...(isResumed ? keeping : []),
      ...skipped.map(
        (service) => `the backups of ${service} are not restored, because the file does not back it up`,
      ),
      ...wanted
        .filter((each) => !filled.includes(each))
        .map(() => 'the backups have no certificates, so new ones are ordered'),
    ],
  };
}

function requireHistory({ app, exists, snapshots }: Situation): void {
  if (!exists) {
    throw new CliError('BACKUP_ABSENT', 'there is no repository at x-rollcall.backup.repository', {
      advice:
        'Nothing was changed. Check its address. If it is a directory, copy or mount it on this server first.',
    });
  }
  if (snapshots.length === 0) {
    throw new CliError('BACKUP_ABSENT', `the repository has no backups of an app named "${app}"`, {
      advice: [
        "Nothing was changed. Check `name` in the Compose file; without it, an app has its directory's name.",
        '`restic snapshots` lists the apps of a repository in the column Host.',
      ],
    });
  }
}

function requireSnapshots(wanted: readonly Presence[], situation: Situation): void {
  const lacking = wanted.filter((each) => isAppData(each) && !latestOf(each, situation));
  if (lacking.length === 0) return;
  throw new CliError('BACKUP_ABSENT', `the repository has no backup of ${namesOf(lacking).join(' or ')}`, {
    advice: [
      `Nothing was changed. Services with backups: ${[...new Set(namesOf(situation.snapshots))].join(', ')}.`,
      `To restore the others anyway, add ${startEmptyOptions(lacking)}.`,
    ],
  });
}

function fillRisks({ service, occupied, left, snapshot }: Fill, { snapshots }: Situation): string[] {
  const earlier = snapshot.isEmpty && snapshots.find((each) => each.service === service && !each.isEmpty);
  return [
    ...occupied.map(
      (source) => `the data of ${service} in ${source} is replaced, and kept in another volume`,
    ),
    ...left.map(
      (old) =>
        `whatever ${service} has written since the ${snapshotText(snapshot)} stays behind in ${mountName(old)}`,
    ),
    ...(earlier ? [`this backup of ${service} is empty, unlike the ${snapshotText(earlier)}`] : []),
  ];
}

/** The services that have snapshots, but no entry in the file. */
function unclaimed({ data, snapshots }: Situation): string[] {
  return [...new Set(namesOf(snapshots))].filter(
    (each) => each !== 'certificates' && !namesOf(data).includes(each),
  );
}
