import { access, constants, statfs } from 'node:fs/promises';

const RESERVE_BYTES_MAX = 2 * 2 ** 30;

/** While space is `low`, new requests are not buffered. Once it is `critical`, the buffered ones are aborted. */
export type DiskState = 'ample' | 'low' | 'critical' | 'unwritable';

/** The disk usually also holds the apps' data, so buffers leave a reserve. */
export function judgeSpace(freeBytes: number, totalBytes: number): DiskState {
  const reserve = Math.min(RESERVE_BYTES_MAX, totalBytes / 4);
  if (freeBytes >= reserve) return 'ample';
  return freeBytes >= reserve / 2 ? 'low' : 'critical';
}

export async function diskState(directory: string): Promise<DiskState> {
  try {
    await access(directory, constants.W_OK);
    const { bavail, blocks, bsize } = await statfs(directory);
    return judgeSpace(bavail * bsize, blocks * bsize);
  } catch {
    return 'unwritable';
  }
}
