/** Measures what an app's containers and its server use now. */

import { busyShare, HOST_USAGE_FILES, hostUsage } from '@rollcall/handler';
import { execProgram } from '../../engine/exec-program.ts';
import { displayName, liveBalancers } from '../../model/container.ts';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import { ONE_OFF_LABEL } from '../../model/one-off.ts';
import { allContainers, type Cluster } from '../../state/cluster.ts';
import { all, type Clock } from '../../support/async.ts';

const INTERVAL_MS = 1_000;

export interface Usage {
  readonly containers: readonly {
    readonly name: string;
    readonly service: string | null;
    /** A balancer, a holder, a backup node or the monitor. */
    readonly isRollcall: boolean;
    /** Of one core. Both are null if the container's host cannot be reached. */
    readonly cpuPercent: number | null;
    readonly memoryBytes: number | null;
    readonly limitBytes: number | null;
  }[];
  /** Null without a running balancer. */
  readonly server: Record<'cpuPercent' | 'cores' | 'memoryBytes' | 'limitBytes', number> | null;
}

/** @param primary the host of the engine, if the cluster has several */
export async function readUsage(cluster: Cluster, primary: string | undefined, clock: Clock): Promise<Usage> {
  const { name: app, engine } = cluster;
  const known = new Map(allContainers(cluster).map((each) => [each.id, each]));
  const running = cluster.all.filter(
    ({ id, labels, state }) => state === 'running' && (known.has(id) || labels[CLUSTER_LABEL] === app),
  );
  const containers = await all(running, async ({ id, name, labels }) => {
    const before = await engine.usage?.(id);
    await clock.sleep(INTERVAL_MS);
    const after = await engine.usage?.(id);
    const found = known.get(id);
    return {
      name: found ? displayName(found) : name,
      service: found?.service ?? null,
      isRollcall: found
        ? found.role === 'balancer' || found.spec?.isBuiltIn === true
        : !(ONE_OFF_LABEL in labels),
      cpuPercent: before && after ? percent((after.cpuMs - before.cpuMs) / (after.at - before.at)) : null,
      memoryBytes: after?.memoryBytes ?? null,
      limitBytes: found?.spec?.memory ?? null,
    };
  });
  // This comes afterwards, because the measurement above keeps the engine busy.
  const balancer = liveBalancers(cluster.containers).find(({ host }) => host === primary);
  const script = `sleep 0.2; cat "$@"; echo then; sleep ${INTERVAL_MS / 1000}; cat "$@"`;
  const result =
    balancer &&
    (await execProgram(engine, balancer.id, 'busybox', ['sh', '-c', script, 'sh', ...HOST_USAGE_FILES]));
  const [before, after] = result?.stdout.split('\nthen\n').map((text) => hostUsage(text)) ?? [];
  if (!before || !after) return { containers, server: null };
  const { cores, memoryBytes, availableBytes } = after;
  return {
    containers,
    server: {
      cpuPercent: percent(busyShare(before, after) * cores),
      cores,
      memoryBytes: memoryBytes - availableBytes,
      limitBytes: memoryBytes,
    },
  };
}

const percent = (share: number) => Math.max(0, Math.round(share * 1000) / 10);
