import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';

/** The processes that the kernel killed for lack of memory since the container started. */
export interface OutOfMemory {
  readonly kills: number;
  /** When the last kill was noticed, ISO 8601. */
  readonly lastAt: string;
  /** The container's memory limit. If it has none, the host ran out of memory. */
  readonly limitBytes?: number;
}

/** The `outOfMemory` of a node's status. */
export const outOfMemorySchema = v.object({
  kills: v.number(),
  lastAt: v.pipe(v.string(), v.isoTimestamp()),
  limitBytes: v.exactOptional(v.number()),
});

export function outOfMemoryText({ kills, lastAt, limitBytes }: OutOfMemory): string {
  const limit = limitBytes === undefined ? 'no limit' : `limit: ${Math.round(limitBytes / 2 ** 20)} MiB`;
  const killed = kills === 1 ? 'a process at' : `${kills} processes, the last at`;
  return `it ran out of memory (${limit}): the kernel killed ${killed} ${lastAt.replace(/\.\d+Z$/, 'Z')}`;
}

export type MemoryCounters = Omit<OutOfMemory, 'lastAt'>;

/**
 * https://docs.kernel.org/admin-guide/cgroup-v2.html#memory-interface-files
 * https://docs.kernel.org/admin-guide/cgroup-v1/memory.html#oom-control
 */
const CGROUP_VERSIONS = [
  { mount: 'sys/fs/cgroup', path: /^0::(.*)$/m, events: 'memory.events', limit: 'memory.max' },
  {
    mount: 'sys/fs/cgroup/memory',
    path: /^\d+:memory:(.*)$/m,
    events: 'memory.oom_control',
    limit: 'memory.limit_in_bytes',
  },
];

/**
 * Finds the memory cgroup of this process.
 *
 * @returns a function that reads its counters; these are undefined where the kernel does not provide them
 */
export function memoryCounters(root = '/'): () => MemoryCounters | undefined {
  const own = readText(join(root, 'proc/self/cgroup'));
  // The mount is the container's own cgroup, or with `--cgroupns host` on cgroup v2, the whole hierarchy.
  const files = CGROUP_VERSIONS.flatMap(({ mount, path, events, limit }) =>
    [path.exec(own)?.[1] ?? '', ''].map((directory) => ({
      events: join(root, mount, directory, events),
      limit: join(root, mount, directory, limit),
    })),
  ).find(({ events }) => readKills(events) !== undefined);
  return () => {
    const kills = files && readKills(files.events);
    if (!files || kills === undefined) return undefined;
    // Without a limit, v2 has `max`, and v1 a number close to 2^63.
    const limitBytes = Number.parseInt(readText(files.limit), 10);
    return { kills, ...(Number.isSafeInteger(limitBytes) && { limitBytes }) };
  };
}

function readKills(path: string): number | undefined {
  const kills = /^oom_kill (\d+)$/m.exec(readText(path))?.[1];
  return kills === undefined ? undefined : Number(kills);
}

export function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
