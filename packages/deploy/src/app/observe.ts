import { isStoodIn } from '../execute/in-place.ts';
import { readBackupSeconds } from '../features/backups/records.ts';
import { observeSharing } from '../features/gateway/observe.ts';
import { withEqualImages } from '../features/releases/equal-images.ts';
import { isLive } from '../model/container.ts';
import { leavingContainers, plainContainers } from '../model/labels.ts';
import { nameHolders } from '../model/name-holders.ts';
import { balancerName } from '../model/names.ts';
import { serviceNodes } from '../model/nodes.ts';
import { supportsPortHolders } from '../model/port-holders.ts';
import { markLostPeers } from '../plan/changes.ts';
import type { DesiredApp } from '../plan/desired.ts';
import type { Observed } from '../plan/observed.ts';
import { allContainers, type Cluster } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import { finishedIds, markFinished } from '../state/finished.ts';
import { isDrained, readStatuses, workerState } from '../state/node-status.ts';
import { halfReplaced } from '../state/overview/unfinished.ts';
import { containersOf, UNRESOLVED, type Workload } from '../state/workload.ts';
import { all } from '../support/async.ts';

export async function observe(desired: DesiredApp, context: DeployContext): Promise<Observed> {
  const { name, engine } = context;
  const { workloads = [], balancers = [], sidecars = [] } = desired;
  const [
    containers,
    finished,
    networks,
    missingVolumes,
    failedJobs,
    unavailable,
    finishing,
    stoodIn,
    usesHolders,
    sharing,
    backupSeconds,
  ] = await Promise.all([
    withEqualImages(allContainers(context), [...balancers, ...workloads, ...sidecars], engine),
    finishedIds(plainContainers(context), engine),
    engine.networks(),
    findMissingVolumes(desired, context),
    all(workloads, (each) => failedJob(each, context)),
    all(workloads, (each) => unavailableNodes(each, context)),
    finishingWorkers(context),
    isStoodIn(context.containers, context),
    supportsHolders(desired, context),
    observeSharing(desired, context),
    readBackupSeconds(desired, context),
  ]);
  return {
    containers: markLostPeers(markFinished(containers, finished), workloads),
    leaving: leavingContainers(context),
    cluster: name,
    all: context.all,
    networks,
    missingVolumes,
    failedJobs: new Set(failedJobs.flat()),
    unavailable: new Set(unavailable.flat()),
    finishing: new Set(finishing),
    nameHolders: nameHolders(context),
    isStoodIn: stoodIn,
    usesHolders,
    sharing,
    backupSeconds,
  };
}

async function findMissingVolumes({ volumes = [] }: DesiredApp, cluster: Cluster): Promise<string[]> {
  const mounted = new Set(cluster.all.flatMap(({ mounts }) => mounts.map(({ source }) => source)));
  const missing = await all(volumes, async ({ name }) =>
    mounted.has(name) || (await cluster.engine.volumes.exists(name)) ? [] : [name],
  );
  return missing.flat();
}

async function failedJob(workload: Workload, cluster: Cluster): Promise<string[]> {
  const runs = workload.spec.isJob ? containersOf(workload, plainContainers(cluster)) : [];
  const succeeded = await all(
    runs,
    async ({ id, state }) => state === 'exited' && (await cluster.engine.life(id)).exitCode === 0,
  );
  return succeeded.includes(false) ? [workload.service] : [];
}

async function unavailableNodes(
  { service, count }: Workload,
  { engine, containers }: Cluster,
): Promise<string[]> {
  const live = serviceNodes(containers, service).filter(isLive);
  if (count === 0 || live.length <= count) return [];
  const statuses = await readStatuses(engine, live);
  return live.flatMap(({ node, state }) => {
    const status = statuses.get(node);
    return state === 'paused' || isDrained(status) || status?.problem !== undefined ? [node] : [];
  });
}

async function finishingWorkers(cluster: Cluster): Promise<string[]> {
  const nodes = halfReplaced(cluster).filter((each) => each.role === 'backend' && isLive(each));
  return [...(await readStatuses(cluster.engine, nodes))].flatMap(([node, status]) =>
    workerState(status) && status?.phase === 'draining' ? [node] : [],
  );
}

async function supportsHolders(
  { balancers, restart }: DesiredApp,
  { engine, containers }: Cluster,
): Promise<boolean> {
  const isFirst = ({ node }: { readonly node: string }) => node === balancerName(0);
  const [old, next] = [
    containers.find(isFirst),
    balancers?.find(isFirst) ?? restart?.containers.find(isFirst),
  ];
  if (!old || !next || next.imageId === UNRESOLVED) return true;
  if (old.heldPorts && next.imageId === old.imageId) return true;
  // The engine may have deleted the image of a running container.
  const image = await engine.finishedImage(next.imageId);
  return image ? supportsPortHolders(image.config) : old.heldPorts !== undefined;
}
