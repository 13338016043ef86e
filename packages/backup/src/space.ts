/** Keeps a restore from filling the disk that it shares with running services. */
import { statfsSync } from 'node:fs';
import { BackupError } from './errors.ts';

/** It covers what restic or a scratch database still writes until it has stopped. A small disk keeps only the share. */
const RESERVE = { bytes: 500e6, share: 0.05 };
const WATCH_MS = 100;

export const megabytes = (bytes: number) => `${Math.ceil(bytes / 1e6)} MB`;

/** @returns the error to report if writing this much more would leave less than the reserve */
export function shortage(path: string, bytes = 0): BackupError | undefined {
  const { bavail, blocks, bsize } = statfsSync(path);
  const free = bavail * bsize;
  const reserve = Math.min(RESERVE.bytes, RESERVE.share * blocks * bsize);
  if (bytes + reserve <= free) return undefined;
  const needed = bytes > 0 ? `at least ${megabytes(bytes)} more` : 'more';
  return new BackupError(
    'LOW_SPACE',
    `the restore needs ${needed} on the disk of Docker's volumes, where ${megabytes(free)} are free and ` +
      `${megabytes(reserve)} must stay free. To find what you can remove, run \`docker system df\``,
  );
}

/** Aborts work of unknown size once the disk is down to its reserve. */
export async function watchingSpace<T>(
  path: string,
  stopping: AbortController,
  work: () => Promise<T>,
): Promise<T> {
  const timer = setInterval(() => {
    const error = shortage(path);
    if (error) stopping.abort(error);
  }, WATCH_MS);
  return await work().finally(() => clearInterval(timer));
}
