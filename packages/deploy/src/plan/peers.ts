import type { FoundContainer } from '../model/container.ts';
import { peerServices } from '../model/peers.ts';
import type { Workload } from '../state/workload.ts';
import { whyOutdated } from './changes.ts';

/** Marks the containers that must be replaced because they use the namespaces or volumes of one that goes. */
export function markLostPeers(
  containers: readonly FoundContainer[],
  workloads: readonly Workload[],
): FoundContainer[] {
  const goes = (id: string): boolean => {
    const peer = containers.find((each) => each.id === id);
    const workload = workloads.find(({ service }) => service === peer?.service);
    return !peer || (workload !== undefined && whyOutdated(marked(peer), workload).length > 0);
  };
  // A job is replaced whenever its dependent is, and its successor has the same volumes.
  const usesJob = ({ spec }: FoundContainer) =>
    workloads.some((each) => each.spec.isJob && spec && peerServices(spec).includes(each.service));
  const marked = (container: FoundContainer): FoundContainer =>
    container.peerIds?.some(goes) && !usesJob(container) ? { ...container, losesPeer: true } : container;
  return containers.map(marked);
}
