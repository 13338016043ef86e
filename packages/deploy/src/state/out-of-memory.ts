import { type OutOfMemory, outOfMemorySchema, outOfMemoryText } from '@rollcall/handler';
import * as v from 'valibot';
import { plainContainers } from '../model/labels.ts';
import { all } from '../support/async.ts';
import { msg, suggest, type Text } from '../support/message.ts';
import type { Cluster } from './cluster.ts';
import type { ReadStatus } from './node-status.ts';

const withKills = v.object({ outOfMemory: outOfMemorySchema });

/** The out-of-memory kills in a node's container; undefined if there were none, or its release does not report them. */
export function outOfMemoryKills(status: ReadStatus | undefined): OutOfMemory | undefined {
  const parsed = v.safeParse(withKills, status);
  return parsed.success ? parsed.output.outOfMemory : undefined;
}

/**
 * Describes the kills for a node whose own problem does not name them, such as one that has recovered.
 *
 * @param since ignores kills before this time, in ms since the epoch
 */
export function outOfMemoryNotes(status: ReadStatus | undefined, since = 0): string[] {
  const kills = outOfMemoryKills(status);
  if (!kills || Date.parse(kills.lastAt) < since) return [];
  return status?.problem?.includes('out of memory') ? [] : [outOfMemoryText(kills)];
}

/** Those of cgroup v2 and v1. */
const KILL_COUNTERS = ['/sys/fs/cgroup/memory.events', '/sys/fs/cgroup/memory/memory.oom_control'];

/** The kills in running plain containers. For an image without `cat`, only newer engines know of one. */
export async function plainMemoryProblems(cluster: Cluster): Promise<{ node: string; problem: Text }[]> {
  const { engine } = cluster;
  const countKills = async (id: string) => {
    const { stdout = '' } = (await engine.exec(id, ['cat', ...KILL_COUNTERS])) ?? {};
    return Number(/^oom_kill (\d+)$/m.exec(stdout)?.[1] ?? (await engine.life(id)).outOfMemory);
  };
  const running = plainContainers(cluster).filter(({ state }) => state === 'running');
  const problems = await all(running, async ({ id, node, spec }) => {
    // A deploy may have removed it since.
    const kills = await countKills(id).catch(() => 0);
    const limit = spec?.memory ? `limit: ${Math.round(spec.memory / 2 ** 20)} MiB` : 'no limit';
    const problem = msg`it ran out of memory (${limit}): the kernel has killed ${kills === 1 ? 'a process' : `${kills} processes`} since its start; ${suggest('stats --since 2d')} shows when`;
    return kills > 0 ? { node, problem } : [];
  });
  return problems.flat();
}
