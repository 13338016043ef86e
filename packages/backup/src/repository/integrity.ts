/** restic deduplicates against its index, so it saves a snapshot without noticing that the data behind it is gone. */

import { BackupError, hasCode } from '../errors.ts';
import { ResticError } from './restic.ts';
import { type Target, withdraw } from './save.ts';

/** restic reports many faults in no fixed order. */
const CHECKS_MAX = 4;

type Reader = Pick<Target, 'restic' | 'lockWaitMs'>;

/**
 * Checks that every pack exists, and has its size. It takes no lock, which would block all other backups.
 *
 * @param subset the packs to read as well, as for `restic check --read-data-subset`
 */
export async function findDamage(
  { restic, lockWaitMs }: Reader,
  subset?: string,
): Promise<BackupError | undefined> {
  const check = () =>
    restic.run(['check', '--no-lock', subset ? `--read-data-subset=${subset}` : '--with-cache']).then(
      () => undefined,
      (error: unknown) => (error instanceof ResticError ? error : Promise.reject(error)),
    );
  // Another client's retention removes files during a check, so only a finding that is seen twice counts.
  let previous: ResticError | undefined;
  for (let checks = 1; ; checks++) {
    const finding = await check();
    if (!finding) return undefined;
    if (finding.message === previous?.message || checks === CHECKS_MAX) {
      if (hasCode(finding, 'DAMAGED')) return finding;
      throw finding;
    }
    previous = finding;
    await restic.untilShared(lockWaitMs);
  }
}

/** Downloads all of a snapshot and verifies its hashes, without storing it. */
export async function readBack({ restic, lockWaitMs }: Reader, id: string): Promise<void> {
  // `dump` ignores a directory that it cannot read.
  await restic.runLocked(['ls', '--no-cache', id], lockWaitMs, { discardsOutput: true });
  await restic.runLocked(['dump', '--no-cache', id, '/'], lockWaitMs, { discardsOutput: true });
}

/**
 * For a new snapshot in a damaged repository.
 *
 * @param ids the snapshot, and that of its other volumes
 * @throws BackupError `DAMAGED`
 */
export async function withdrawUnlessWhole(target: Target, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    await readBack(target, id).catch(async (error: unknown) => {
      if (!(error instanceof ResticError) || !['DAMAGED', 'FAILED'].includes(error.code)) throw error;
      await withdraw(target, ids[0] ?? id);
      throw new BackupError('DAMAGED', `the new snapshot cannot be restored\n${error.detail}`);
    });
  }
}
