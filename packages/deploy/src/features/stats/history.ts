/** The history that an app's balancers record, and what commands add to it. See docs/internals/stats.md. */

import { randomUUID } from 'node:crypto';
import {
  APP_FILE,
  type AppDescription,
  type AppEvent,
  type AppHistory,
  fileName,
  HISTORY_PATH,
  STATS_DIRECTORY,
} from '@rollcall/haproxy-handler/internal';
import { stateProgram } from '../../engine/balancer-programs.ts';
import { execProgram, nodeArguments } from '../../engine/exec-program.ts';
import { type DesiredContainer, liveBalancers } from '../../model/container.ts';
import { DATA_STORE } from '../../model/data-stores.ts';
import { CliError } from '../../model/errors.ts';
import type { ImageConfig } from '../../model/image-config.ts';
import { statsVolume } from '../../model/mounts.ts';
import { hasSchedule } from '../../model/schedule.ts';
import { NO_PORT } from '../../model/service-variables.ts';
import type { Cluster } from '../../state/cluster.ts';
import { serviceContainers, serviceKeys, type Workload } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest } from '../../support/message.ts';
import { runningWorkload } from '../backups/deployed.ts';

export function statsMounts(
  cluster: string,
  { role, spec }: DesiredContainer,
  { Labels }: ImageConfig,
): string[] {
  const isWanted =
    role === 'balancer' && Labels?.['rollcall.stats'] === 'supported' && !spec.volumes?.[STATS_DIRECTORY];
  return isWanted ? [`${statsVolume(cluster)}:${STATS_DIRECTORY}`] : [];
}

/**
 * Describes the app as it is now, and adds an event.
 *
 * @param primary the host of the engine, if the cluster has several
 */
export async function recordChange(
  cluster: Cluster,
  primary: string | undefined,
  release: number | undefined,
  event: Omit<AppEvent, 'at'> | undefined,
): Promise<void> {
  const { name, engine, containers } = cluster;
  const balancer = liveBalancers(containers).find(({ host }) => host === primary);
  if (!balancer) return;
  const workloads = serviceKeys(serviceContainers(cluster)).flatMap(
    ({ service }) => runningWorkload(service, cluster) ?? [],
  );
  const services = workloads
    .filter(({ spec }) => !spec.isBuiltIn && !spec.isJob)
    .map((each) => ({ service: each.service, count: each.count, kind: kindOf(each) }));
  const app: AppDescription = { name, release, services };
  const at = Date.now();
  const files = {
    [APP_FILE]: app,
    ...(event && {
      [`${STATS_DIRECTORY}/${fileName(at, randomUUID())}`]: { at, events: [{ ...event, at }] },
    }),
  };
  await all(Object.entries(files), ([path, value]) =>
    engine.putFile(balancer.id, { path, content: JSON.stringify(value), mode: 0o644, owner: 0 }),
  );
}

function kindOf({ role, spec }: Workload): string {
  if (role === 'plain') return DATA_STORE.test(spec.image) ? 'database' : 'container';
  if (hasSchedule(spec)) return 'job';
  return spec.env['ROLLCALL_PORT'] === NO_PORT ? 'worker' : 'service';
}

/** @param query times in ms since the epoch @throws CliError `NODE_DOWN` */
export async function readAppHistory(
  { name, engine, containers }: Cluster,
  primary: string | undefined,
  query: Record<'since' | 'until' | 'points', number>,
): Promise<AppHistory> {
  const path = `${HISTORY_PATH}?since=${query.since}&until=${query.until}&points=${query.points}`;
  for (const { id } of liveBalancers(containers).filter(({ host }) => host === primary)) {
    const { stdout = '' } = (await execProgram(engine, id, 'node', nodeArguments(stateProgram, path))) ?? {};
    if (stdout.startsWith('{')) return JSON.parse(stdout);
  }
  throw new CliError('NODE_DOWN', `no balancer of ${name} reported a history`, {
    advice: msg`Check that a balancer is running. Older balancers record none: run ${suggest('upgrade')}.`,
  });
}
