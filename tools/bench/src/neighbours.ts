import { readFile, writeFile } from 'node:fs/promises';

const LIMIT = 'net.ipv4.neigh.default.gc_thresh3';
const FILE = `/proc/sys/${LIMIT.replaceAll('.', '/')}`;

/**
 * Enlarges the ARP table if necessary. Linux shares one table among all containers, with 1,024 entries by
 * default, and connections fail when it is full. Gossiping nodes all contact each other, so `n` nodes need
 * about `n * n` entries. This does nothing on a machine without that kernel setting.
 * @returns a function that restores the limit
 * @throws Error if the table is too small and this process cannot enlarge it
 */
export async function allowNeighbours(nodes: number): Promise<() => Promise<void>> {
  const before = await readFile(FILE, 'utf8').catch(() => undefined);
  const needed = 2 * nodes * nodes;
  if (before === undefined || Number(before) >= needed) return async () => {};
  try {
    await writeFile(FILE, String(needed));
  } catch (cause) {
    throw new Error(
      `${nodes} nodes on one machine need ${needed} ARP table entries, but ${LIMIT} is ${before.trim()}: ` +
        `run "sysctl -w ${LIMIT}=${needed}" as root.`,
      { cause },
    );
  }
  return () => writeFile(FILE, before);
}
