/** Ties a change of the containers to the release history. */

import { isDeepStrictEqual } from 'node:util';
import { isDeployed, serviceChanges } from '../../execute/change.ts';
import { KEPT_ADVICE } from '../../execute/start.ts';
import { CliError } from '../../model/errors.ts';
import { nameHolders } from '../../model/name-holders.ts';
import { allDependencies, planChanges } from '../../plan/changes.ts';
import type { DesiredApp, Failure, ReleaseRecord } from '../../plan/desired.ts';
import { type Cluster, readCluster } from '../../state/cluster.ts';
import { clearPending, markPending, pendingRelease } from '../../state/pending.ts';
import type { History } from '../../state/releases/history.ts';
import { pinReleases } from '../../state/releases/pins.ts';
import type { Provenance, Release } from '../../state/releases/release.ts';
import {
  containersOf,
  isSameService,
  type ServiceKey,
  serviceContainers,
  serviceKeys,
  type Workload,
} from '../../state/workload.ts';
import { msg, suggest, type Text } from '../../support/message.ts';
import type { Progress } from '../../support/progress.ts';
import { backupsAmong, runningBackups } from '../backups/deployed.ts';
import { withEqualImages } from './equal-images.ts';
import { isUpToDate, NextRelease } from './record.ts';
import { planRestoration, type Restoration } from './restore.ts';

/** The last line of advice after a return to a release. */
export const RUNS_RELEASE = /^The app runs (release \d+)\.$/;

export interface Deployed {
  readonly cluster: Cluster;
  readonly history: History;
}

/** Records the result of `rollcall up`, or of the deploy of an image, unless the cluster then runs the current release. */
export async function asRelease(
  desired: DesiredApp,
  { cluster, history }: Deployed,
  provenance: Provenance,
  progress: Progress,
): Promise<DesiredApp> {
  const { workloads = [] } = desired;
  const containers = await withEqualImages(cluster.containers, workloads, cluster.engine);
  for (const workload of workloads.filter(({ spec }) => spec.isFromFile)) {
    if (containersOf(workload, containers).every((each) => isUpToDate(each, workload))) continue;
    progress.warn(
      msg`a Compose file defines ${workload.service}. This change skips its before-deploy, and the next ${suggest('deploy')} reverts it.`,
    );
  }
  const next = new NextRelease({ ...cluster, containers }, history, workloads, progress);
  return {
    ...desired,
    workloads: workloads.map((each) => ({ ...each, spec: next.stamp(each) })),
    record: {
      async begin(changes) {
        await next.begin();
        if (history.current && serviceChanges(changes).length > 0)
          await markPending(cluster, history.current.number);
      },
      async recover({ error }) {
        // After any other error, the step has rolled itself back, or has kept a node that reports its own problem.
        if (error.code !== 'ENGINE_FAILED' && pendingRelease(cluster) === undefined)
          await clearPending(cluster);
        return error;
      },
      commit: async ({ read }) => void (await next.finish(await read(), provenance)),
    },
  };
}

/** @throws CliError as `planRestoration` */
export async function rollbackTo(release: Release, { cluster, history }: Deployed): Promise<Restoration> {
  const { current } = history;
  const record: ReleaseRecord = {
    // This comes first, so that the same command resumes an interrupted rollback.
    begin: async () => {
      await markPending(cluster, release.number);
      await history.setCurrent(release);
    },
    commit: async ({ read, progress }) => {
      await clearPending(cluster);
      await pinReleases(await read(), history, progress);
    },
    recover: async (failure) => {
      if (!current || current === release) return failure.error;
      const error = await fallBack(current, cluster, failure);
      await history.setCurrent(current);
      return error;
    },
  };
  return { ...(await planRestoration(release, cluster)), record };
}

/**
 * Returns all services to a release after a change has failed part-way.
 *
 * @param before the cluster before that change
 * @returns the cause of the failure, with the outcome as advice
 */
export async function fallBack(release: Release, before: Cluster, failure: Failure): Promise<CliError> {
  const { error } = failure;
  const outcome = await returnTo(release, before, failure).catch((second: unknown) => {
    if (!(second instanceof CliError) || second.code === 'CLUSTER_TAKEN_OVER') throw second;
    // Another rollback would be rejected too.
    if (second.code === 'DATA_MISSING')
      return [msg`The app was not rolled back, because ${second.message}. Run ${suggest('restore')}.`];
    return [
      msg`The rollback to release ${release.number} failed: ${second.message}. Try ${suggest('rollback')}.`,
    ];
  });
  // A container that never became ready has been removed with the rest.
  const advice = [...error.adviceText.filter((line) => line !== KEPT_ADVICE), ...outcome];
  return new CliError(error.code, error.message, { advice, cause: error });
}

async function returnTo(
  release: Release,
  before: Cluster,
  { changes, progress, apply }: Failure,
): Promise<Text[]> {
  const now = await readCluster(before);
  const restoration = await planRestoration(release, now, serviceContainers(before), serviceChanges(changes));
  // An earlier, interrupted deploy may have changed more of the app. Services outside the app are left alone.
  const fromFile = serviceKeys(serviceContainers(before).filter(({ spec }) => spec?.isFromFile));
  const affected = [...serviceChanges(changes), ...fromFile];
  // A database may have kept its new image, which needs a new client.
  const changed = planChanges(backupsAmong(restoration.workloads), [], now.containers).filter(isDeployed);
  const orphaned = runningBackups(now).filter((each) =>
    restoration.obsolete.some((key) => isSameService(key, each)),
  );
  const differing = [...restoration.differing, ...changed, ...orphaned].filter((key) =>
    affected.some((each) => isSameService(each, key)),
  );
  const isDiffering = (key: ServiceKey) => differing.some((each) => isSameService(each, key));
  if (differing.length > 0) {
    progress.note(
      `returning ${differing.map(({ service }) => service).join(', ')} to release ${release.number}`,
    );
  }
  const hasOtherHolders = !isDeepStrictEqual(nameHolders(before), nameHolders(now));
  if (differing.length > 0 || hasOtherHolders) {
    const { workloads, obsolete } = restoration;
    // A name that moves back restarts its callers.
    const isCaller = ({ dependsOn }: Workload) => hasOtherHolders && dependsOn.length > 0;
    // A service that stays as it is may be what links two others in `depends_on`.
    const ordered = workloads
      .filter((each) => isDiffering(each) || isCaller(each))
      .map((each) => {
        const indirect = allDependencies(each, workloads).map(({ service }) => ({
          service,
          mustBeHealthy: false,
        }));
        return { ...each, dependsOn: [...each.dependsOn, ...indirect] };
      });
    await apply({ ...restoration, workloads: ordered, obsolete: obsolete.filter(isDiffering) }, now);
  }
  await clearPending(before);
  return [...restoration.notes, `The app runs release ${release.number}.`];
}
