/** Carries out the plan for an app. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ImageHost } from '../../images/obtain.ts';
import type { Change } from '../converge/changes.ts';
import type { ConvergeOptions } from '../converge/converge.ts';
import { containersOf, serviceContainers } from '../converge/target.ts';
import type { Orchestrator } from '../orchestrator.ts';
import { convergeOrRestore } from '../releases/all-or-nothing.ts';
import { NextRelease } from '../releases/record.ts';
import type { Release } from '../releases/release.ts';
import { withBalancerImages } from './balancers.ts';
import type { AppPlan, LoadedApp } from './plan.ts';
import { createVolumes } from './volumes.ts';

/**
 * Deploys an app whose images are on the cluster's engine, and records the release.
 *
 * @param found the state that the plan was made for
 * @throws CliError after the services have returned to the current release
 */
export async function applyApp(
  { app, project }: LoadedApp,
  plan: AppPlan,
  found: Cluster,
  orchestrator: Orchestrator,
  rollout: ConvergeOptions,
  host: ImageHost,
): Promise<Release> {
  const { secrets } = plan;
  const [next, commit] = await Promise.all([
    NextRelease.begin(found, plan.targets),
    readCommit(project.directory),
  ]);
  const changes = [...plan.changes, ...unverified(plan, found, next)];
  if (changes.length + plan.balancerChanges.length > 0) {
    const balancers =
      plan.balancerChanges.length > 0
        ? await withBalancerImages(plan.balancers, app, found, host)
        : undefined;
    await createVolumes(app, found);
    const targets = plan.targets.map((target) => ({ ...target, spec: next.stamp(target) }));
    const convergence = { targets, changes, balancers, secrets, runsHooks: true };
    await convergeOrRestore(convergence, next.history.current, orchestrator, rollout, host);
  }
  return await next.finish(await orchestrator.read(), commit);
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

/** Undefined outside a Git repository. */
async function readCommit(directory: string): Promise<string | undefined> {
  try {
    const words = ['describe', '--always', '--dirty=+', '--exclude=*'];
    return (await promisify(execFile)('git', words, { cwd: directory })).stdout.trim();
  } catch {
    return undefined;
  }
}
