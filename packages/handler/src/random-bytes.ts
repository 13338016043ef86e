import { closeSync, openSync, readSync } from 'node:fs';

/** From the kernel, as Node's module `crypto` would take a megabyte in each node. Up to 256 bytes come in one read. */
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
