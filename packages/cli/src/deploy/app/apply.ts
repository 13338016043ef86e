/** Carries out the plan for an app. */

import type { Cluster } from '../../cluster/cluster.ts';
import { markPending } from '../../cluster/pending.ts';
import type { ImageHost } from '../../images/obtain.ts';
import { writtenSources } from '../../model/mounts.ts';
import type { Change } from '../converge/changes.ts';
import type { ConvergeOptions } from '../converge/converge.ts';
import { containersOf, serviceContainers } from '../converge/target.ts';
import type { Orchestrator } from '../orchestrator.ts';
import { convergeOrRestore } from '../releases/all-or-nothing.ts';
import type { AppRecord } from '../releases/app-record.ts';
import type { History } from '../releases/history.ts';
import { NextRelease } from '../releases/record.ts';
import type { Release } from '../releases/release.ts';
import { withBalancerImages } from './balancers.ts';
import type { AppPlan, LoadedApp } from './plan.ts';
import { createVolumes } from './volumes.ts';

/**
 * Deploys an app whose images are on the cluster's engine, and records the release.
 *
 * @throws CliError after the services have returned to the current release
 */
export async function applyApp(
  loaded: LoadedApp,
  plan: AppPlan,
  { cluster: found, history }: { readonly cluster: Cluster; readonly history: History },
  orchestrator: Orchestrator,
  rollout: ConvergeOptions,
  host: ImageHost,
): Promise<Release> {
  const { secrets } = plan;
  const { app, provenance } = loaded;
  const next = await NextRelease.begin(found, history, plan.targets);
  const record = nextRecord(loaded, history.app);
  // A deploy that fails may leave data to guard. It neither transfers the app nor lifts its protection.
  const { isProtected, repository = history.current ? undefined : record.repository } = history.app;
  await history.setApp({
    ...history.app,
    isProtected: isProtected || record.isProtected,
    ...(repository && { repository }),
  });
  const changes = [...plan.changes, ...unverified(plan, found, next)];
  if (changes.length + plan.balancerChanges.length > 0) {
    const balancers =
      plan.balancerChanges.length > 0
        ? await withBalancerImages(plan.balancers, app, found, host)
        : undefined;
    await createVolumes(app, found);
    const targets = plan.targets.map((target) => ({ ...target, spec: next.stamp(target) }));
    const convergence = { targets, changes, balancers, secrets, isRollback: false };
    if (history.current) await markPending(found, history.current.number);
    await convergeOrRestore(convergence, history.current, orchestrator, rollout, host);
  }
  const release = await next.finish(await orchestrator.read(), provenance, plan.targets);
  await history.setApp(record);
  return release;
}

/** Only `protect: false` lifts the protection, because an old checkout does not have the key. */
function nextRecord({ app, checkout }: LoadedApp, stored: AppRecord): AppRecord {
  // A shallow clone does not know the roots.
  const isKnown = checkout?.isShallow && checkout.repository.location === stored.repository?.location;
  const repository = checkout && !isKnown ? checkout.repository : stored.repository;
  const left = (stored.left ?? []).filter(({ service, source }) =>
    app.services.every(
      (each) => each.service !== service && !writtenSources(each.spec.volumes).includes(source),
    ),
  );
  return {
    isProtected: app.cluster.protect ?? stored.isProtected,
    ...(repository && { repository }),
    ...(left.length > 0 && { left }),
  };
}

/** A deploy that failed or was interrupted may have left containers that are up to date, but were never ready. */
function unverified({ targets, changes }: AppPlan, found: Cluster, next: NextRelease): Change[] {
  return targets
    .filter(({ service, spec }) => !spec.isJob && !changes.some((each) => each.service === service))
    .filter((target) =>
      containersOf(target, serviceContainers(found)).some((each) => next.isUnfinished(each)),
    )
    .map(({ service, role, count }) => ({
      service,
      role,
      action: 'start',
      reasons: [],
      countBefore: count,
      count,
    }));
}
