import { closeSync, openSync, readSync } from 'node:fs';

/**
 * Reads from the kernel, because `node:crypto` would cost 1 MB per node. A single read is guaranteed to be
 * complete for up to 256 bytes.
 */
export function randomBytes(count: number): Buffer {
  const bytes = Buffer.alloc(count);
  const source = openSync('/dev/urandom', 'r');
  try {
    readSync(source, bytes);
  } finally {
    closeSync(source);
  }
  return bytes;
}
