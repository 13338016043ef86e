import type { FoundContainer } from '../../model/container.ts';
import { msg, suggest } from '../../model/message.ts';
import { allContainers, type Cluster } from '../cluster.ts';
import { pendingRelease } from '../pending.ts';
import type { Overview } from './overview.ts';

/** Reports a cluster that does not run one whole release. */
export function unfinishedProblems(cluster: Cluster): Overview['problems'] {
  const containers = allContainers(cluster);
  if (pendingRelease(cluster) === undefined && !containers.some((each) => isHalfReplaced(each, containers)))
    return [];
  const problem = msg`a deploy or rollback has not finished; unless it is still running, repeat it or run ${suggest('rollback')}`;
  return [{ node: cluster.name, problem }];
}

/** Whether a container shares its slot with one of another release. */
export function isHalfReplaced(
  { slot, spec }: FoundContainer,
  containers: readonly FoundContainer[],
): boolean {
  return containers.some((each) => each.slot === slot && each.spec?.release !== spec?.release);
}
