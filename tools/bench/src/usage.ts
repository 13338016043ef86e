import type { Stage, TestContainer } from '@rollcall/testkit';

export const MIB = 1_048_576;

/** A container's resource usage during an operation. */
export interface Usage {
  readonly cpuMs: number;
  /** The CPU usage as a fraction of one core. */
  readonly cpuShare: number;
  /** The memory usage at the end, excluding reclaimable file cache, as in `docker stats`. */
  readonly memoryBytes: number;
}

export async function usageDuring<Result>(
  stage: Stage,
  { id }: Pick<TestContainer, 'id'>,
  run: () => Promise<Result>,
): Promise<Usage & { readonly result: Result }> {
  // Without `one-shot`, the engine waits for a second sample.
  const read = () => stage.docker.getContainer(id).stats({ stream: false, 'one-shot': true });
  const [before, from] = [await read(), performance.now()];
  const result = await run();
  const [after, to] = [await read(), performance.now()];
  const cpuMs = (after.cpu_stats.cpu_usage.total_usage - before.cpu_stats.cpu_usage.total_usage) / 1_000_000;
  const { usage, stats } = after.memory_stats;
  return {
    result,
    cpuMs,
    cpuShare: cpuMs / (to - from),
    memoryBytes: usage - (stats.inactive_file || stats['total_inactive_file'] || 0),
  };
}

/** The sum over several containers. */
export async function totalUsageDuring<Result>(
  stage: Stage,
  [first, ...others]: readonly TestContainer[],
  run: () => Promise<Result>,
): Promise<Omit<Usage, 'cpuShare'> & { readonly result: Result }> {
  if (!first) return { result: await run(), cpuMs: 0, memoryBytes: 0 };
  const {
    result: rest,
    cpuMs,
    memoryBytes,
  } = await usageDuring(stage, first, () => totalUsageDuring(stage, others, run));
  return { result: rest.result, cpuMs: cpuMs + rest.cpuMs, memoryBytes: memoryBytes + rest.memoryBytes };
}
