import { isDeepStrictEqual } from 'node:util';
import { type FoundContainer, isLive } from '../../model/container.ts';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import type { Mount } from '../../model/mounts.ts';
import { ONE_OFF_LABEL } from '../../model/one-off.ts';
import { exclusiveMounts } from '../../model/safe-order.ts';
import { hasSchedule } from '../../model/schedule.ts';
import { msg, suggest } from '../../support/message.ts';
import { allContainers, type Cluster } from '../cluster.ts';
import type { Overview } from './overview.ts';

type Snapshot = Pick<Cluster, 'name' | 'containers' | 'all'>;

/** Reports each container that shares its data with a running predecessor or copy. */
export function secondWriterProblems(cluster: Snapshot): Overview['problems'] {
  const writers = allContainers(cluster).filter(
    (each) => isLive(each) && each.role !== 'balancer' && each.mounts.some(({ isWritable }) => isWritable),
  );
  return writers.flatMap((container) => {
    if (container.spec?.extras?.updateOrder === 'start-first' || hasSchedule(container.spec)) return [];
    const peers = writers.filter(({ service }) => service === container.service);
    const earlier = writers.filter((each) => isSameProgram(each, container) && isBefore(each, container));
    return exclusiveMounts(container, peers).flatMap((mount) => {
      const copies = container.role === 'plain' ? foreignCopies(mount, cluster) : [];
      const [other] = [...earlier, ...copies].filter(({ mounts }) =>
        mounts.some(({ source, isWritable }) => isWritable && source === mount.source),
      );
      if (!other) return [];
      const problem = msg`it and the container ${other.name} both write to ${mount.source}, which corrupts a database; stop that one with \`docker stop ${other.name}\`, check your data and the Compose file, and run ${suggest('deploy')}`;
      return [{ node: container.node, problem }];
    });
  });
}

/** Plain containers with different images or commands, such as nginx and PHP, share a volume on purpose. */
function isSameProgram(one: FoundContainer, other: FoundContainer): boolean {
  const program = ({ role, imageId, spec }: FoundContainer) => [
    role,
    imageId,
    spec?.entrypoint,
    spec?.command,
  ];
  return one.slot === other.slot || (one.role === 'plain' && isDeepStrictEqual(program(one), program(other)));
}

/** The engine reports creation times in whole seconds. */
function isBefore(one: FoundContainer, other: FoundContainer): boolean {
  return (one.createdAt.getTime() - other.createdAt.getTime() || one.node.localeCompare(other.node)) < 0;
}

/** A backup tool may mount the volume too, but a second database mounts it at the same path. */
function foreignCopies({ type, source, path }: Mount, { name, all }: Snapshot): Snapshot['all'] {
  if (type !== 'volume') return [];
  return all.filter(
    ({ state, labels, mounts }) =>
      state === 'running' &&
      labels[CLUSTER_LABEL] !== name &&
      labels[ONE_OFF_LABEL] === undefined &&
      mounts.some((each) => each.source === source && each.path === path),
  );
}
