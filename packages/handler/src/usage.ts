/** What a node's container and its host use. Neither needs the engine. */

import { defineQuery } from '@rollcall/membership';
import * as v from 'valibot';
import { readText } from './out-of-memory.ts';

const nodeUsage = v.object({
  /** Since the container started. */
  cpuSeconds: v.number(),
  /** As in `docker stats`, without the file cache that the kernel can drop. */
  memoryBytes: v.number(),
  /** When a process was last killed for lack of memory, ISO 8601. */
  killedAt: v.optional(v.string()),
});

export type NodeUsage = v.InferOutput<typeof nodeUsage>;

export const usageQuery = defineQuery({ name: 'usage', ask: v.null(), answer: nodeUsage });

/** @param name at the start of a line; empty for a file with one number */
const field = (text: string, name: string) =>
  Number(new RegExp(`^${name}:? *([\\d.]+)`, 'm').exec(text)?.[1] ?? 0);

/** Reads cgroup v2 or v1, whichever the host has. */
export function readNodeUsage(read = readText): NodeUsage {
  const own = /^0::(.*)$/m.exec(read('/proc/self/cgroup'))?.[1];
  const value = (file: string, name = '') =>
    field(read(`/sys/fs/cgroup${own}/${file}`) || read(`/sys/fs/cgroup/${file}`), name);
  const cache = value('memory.stat', 'inactive_file') || value('memory/memory.stat', 'total_inactive_file');
  return {
    cpuSeconds: value('cpu.stat', 'usage_usec') / 1e6 || value('cpuacct/cpuacct.usage') / 1e9,
    memoryBytes: Math.max(0, (value('memory.current') || value('memory/memory.usage_in_bytes')) - cache),
  };
}

export interface HostUsage {
  /** These two are sums over all cores since the boot. Time that the hypervisor has taken counts as busy. */
  readonly busyTicks: number;
  readonly ticks: number;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly availableBytes: number;
  /** The processes that were killed for lack of memory since the boot, in any container. */
  readonly kills: number;
}

export const HOST_USAGE_FILES = ['/proc/stat', '/proc/meminfo', '/proc/vmstat'];

/** @param text that of the `HOST_USAGE_FILES` */
export function hostUsage(text = HOST_USAGE_FILES.map(readText).join('')): HostUsage {
  const times = /^cpu +(.*)/m.exec(text)?.[1]?.split(' ').slice(0, 8).map(Number) ?? [];
  const ticks = times.reduce((sum, each) => sum + each, 0);
  const [, , , idle = 0, waiting = 0] = times;
  return {
    busyTicks: ticks - idle - waiting,
    ticks,
    cores: text.match(/^cpu\d/gm)?.length ?? 1,
    memoryBytes: field(text, 'MemTotal') * 1024,
    availableBytes: field(text, 'MemAvailable') * 1024,
    kills: field(text, 'oom_kill'),
  };
}

/** From 0 to 1. */
export function busyShare(before: HostUsage, after: HostUsage): number {
  return (after.busyTicks - before.busyTicks) / Math.max(1, after.ticks - before.ticks);
}
