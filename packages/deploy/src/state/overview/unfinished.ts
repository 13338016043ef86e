import type { FoundContainer } from '../../model/container.ts';
import { msg, suggest } from '../../support/message.ts';
import { allContainers, type Cluster } from '../cluster.ts';
import { restoreMarker } from '../markers.ts';
import { NO_RELEASE, pendingRelease } from '../pending.ts';
import type { Overview } from './overview.ts';

/** Reports a cluster that does not run one whole release. */
export function unfinishedProblems(cluster: Cluster): Overview['problems'] {
  const pending = pendingRelease(cluster);
  const sharing = halfReplaced(cluster);
  if (pending === undefined && sharing.length === 0) return restoreProblems(cluster);
  const isRestart =
    pending === undefined &&
    sharing.every(({ slot, spec }) =>
      sharing.every((each) => each.slot !== slot || each.spec?.release === spec?.release),
    );
  const what = isRestart ? 'a restart or upgrade' : 'a deploy or rollback';
  const problem =
    pending === NO_RELEASE
      ? msg`the first deploy has not finished; unless it is still running, run ${suggest('deploy')}`
      : msg`${what} has not finished; unless it is still running, repeat it or run ${suggest('rollback')}`;
  return [...restoreProblems(cluster), { node: cluster.name, problem }];
}

/** The containers that share their slot with a predecessor or a successor. A scheduler finishes a restart by itself. */
export function halfReplaced(cluster: Cluster): FoundContainer[] {
  const containers = allContainers(cluster).filter(({ role, isByHand }) => role !== 'balancer' && !isByHand);
  return containers.filter(({ id, slot, spec, host }) =>
    containers.some(
      (each) =>
        each.slot === slot && each.id !== id && (host === undefined || each.spec?.release !== spec?.release),
    ),
  );
}

/** Whether an unfinished change has left a container stopped. Starting it could run a broken release, or a second writer. */
export function isLeftStopped({ id, state, host }: FoundContainer, cluster: Cluster): boolean {
  if (state === 'exited' && restoreProblems(cluster).length > 0) return true;
  if (state === 'created' && host === undefined && pendingRelease(cluster) !== undefined) return true;
  return ['created', 'exited'].includes(state) && halfReplaced(cluster).some((each) => each.id === id);
}

function restoreProblems({ name, all }: Cluster): Overview['problems'] {
  if (!all.some((each) => each.name === restoreMarker(name))) return [];
  const problem = msg`a restore has not finished; unless it is still running, run ${suggest('restore --resume')}`;
  return [{ node: name, problem }];
}
