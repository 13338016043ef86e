/** What a monitor asks of every node. See docs/internals/monitor.md. */
import { statfs } from 'node:fs/promises';
import { defineQuery } from '@rollcall/membership';
import * as v from 'valibot';

/** Where a monitor serves its status to the balancers. */
export const MONITOR_PORT = 1937;

const disk = v.object({
  bytes: v.number(),
  freeBytes: v.number(),
  inodes: v.number(),
  freeInodes: v.number(),
});

const nodeReport = v.object({
  isHealthy: v.boolean(),
  isDrained: v.boolean(),
  /** Changes whenever one of the role's s6 services crashes. */
  lastCrash: v.optional(v.string()),
  disk: v.optional(disk),
  role: v.optional(v.unknown()),
});

export type Disk = v.InferOutput<typeof disk>;
export type NodeReport = v.InferOutput<typeof nodeReport>;

export const reportQuery = defineQuery({ name: 'report', ask: v.null(), answer: nodeReport });

/** Like `df`, this leaves out the blocks that are reserved for root. */
export async function readDisk(path: string): Promise<Disk | undefined> {
  const stats = await statfs(path).catch(() => undefined);
  if (!stats) return undefined;
  const { bsize, blocks, bfree, bavail, files, ffree } = stats;
  return {
    bytes: (blocks - bfree + bavail) * bsize,
    freeBytes: bavail * bsize,
    inodes: files,
    freeInodes: ffree,
  };
}
