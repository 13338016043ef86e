/** Records the state of a cluster as a release. */

import type { FoundContainer, Spec } from '../../model/container.ts';
import { withoutRuntime } from '../../model/container.ts';
import { copiesOf } from '../../model/copies.ts';
import { differences } from '../../model/differences.ts';
import { isReleaseName, releaseName } from '../../model/release-name.ts';
import { allDependencies, countOf } from '../../plan/changes.ts';
import type { Cluster } from '../../state/cluster.ts';
import { expireKeptContainers } from '../../state/kept-containers.ts';
import { clearPending, pendingRelease } from '../../state/pending.ts';
import { removeCopies, reportStoredFiles } from '../../state/releases/copies.ts';
import type { History } from '../../state/releases/history.ts';
import { pinReleases, pinRunning } from '../../state/releases/pins.ts';
import {
  isAsReleased,
  type Provenance,
  type Release,
  type ReleasedService,
  releaseChanges,
  releasedContainers,
  runsRelease,
} from '../../state/releases/release.ts';
import { runsSource } from '../../state/releases/running-image.ts';
import { collectSecrets } from '../../state/secrets.ts';
import {
  containersOf,
  type Dependency,
  isSameService,
  type ServiceKey,
  serviceContainers,
  serviceKeys,
  type Workload,
} from '../../state/workload.ts';
import type { Progress } from '../../support/progress.ts';
import { runningBackups } from '../backups/deployed.ts';

/** A service as a deploy wants it. */
interface Wanted extends ServiceKey {
  readonly spec: Spec;
  /** Undefined for an image that no container runs yet. */
  readonly imageId: string | undefined;
}

/** The release that a deploy is about to create. Use it under the cluster's lock. */
export class NextRelease {
  readonly #history: History;
  readonly #number: number;
  readonly #containers: readonly FoundContainer[];
  readonly #progress: Progress | undefined;
  readonly #cluster: Cluster;
  /** The volumes of the copies that existed before the deploy, or that it uploads. */
  readonly #copies: readonly string[];
  /** The number for a state that the history does not know, such as that of a cluster from an earlier version. */
  readonly #unrecorded: number | undefined;

  /** Changes nothing, so a dry run can use it. */
  constructor(cluster: Cluster, history: History, wanted: readonly Wanted[], progress?: Progress) {
    const containers = serviceContainers(cluster);
    const last = history.releases[0]?.number ?? 0;
    const unfinished = releasedContainers(containers).filter((each) => isUnfinished(each, history));
    const hasNodes = containers.some(({ role }) => role === 'backend');
    const { current } = history;
    const isWhole = unfinished.length === 0 && !(current && pendingRelease(cluster) === current.number);
    const isKnown = current && runsRelease(containers, current, 'backend');
    this.#unrecorded = isWhole && hasNodes && !isKnown ? last + 1 : undefined;
    const highest = Math.max(this.#unrecorded ?? last, ...unfinished.map(({ spec }) => spec?.release ?? 0));
    const isResumed =
      unfinished.length > 0 &&
      unfinished.every((container) =>
        wanted.every((each) => containersOf(each, [container]).length === 0 || isUpToDate(container, each)),
      );
    this.#number = isResumed ? highest : highest + 1;
    this.#cluster = cluster;
    this.#copies = [
      ...copiesOf([...containers, ...wanted, ...history.releases.flatMap(({ services }) => services)]).keys(),
    ];
    this.#history = history;
    this.#containers = containers;
    this.#progress = progress;
  }

  /** Makes sure that a rollback can return to what runs now. */
  async begin(): Promise<void> {
    if (this.#unrecorded !== undefined) await record(this.#cluster, this.#history, this.#unrecorded, {}, []);
    await pinRunning(this.#cluster, this.#history, this.#progress);
  }

  isUnfinished(container: FoundContainer): boolean {
    return isUnfinished(container, this.#history);
  }

  /** Returns the spec with its release: this one, unless the service is not changing. */
  stamp(wanted: Wanted): Spec {
    const { release: _release, ...spec } = wanted.spec;
    const unchanged = containersOf(wanted, this.#containers).find((each) => isUpToDate(each, wanted));
    const release = unchanged ? unchanged.spec?.release : this.#number;
    return release === undefined ? spec : { ...spec, release };
  }

  /**
   * Records the cluster after the deploy, unless it still runs the current release.
   *
   * @param targets the services of an app file, for their dependencies
   * @returns the release that the cluster runs
   */
  async finish(
    cluster: Cluster,
    provenance: Provenance,
    targets: readonly Workload[] = [],
  ): Promise<Release> {
    const { current } = this.#history;
    const containers = serviceContainers(cluster);
    const isCurrent = current && runsRelease(containers, current);
    const release = isCurrent
      ? current
      : await record(cluster, this.#history, this.#number, provenance, targets);
    await clearPending(cluster);
    await Promise.all([
      pinReleases(cluster, this.#history, this.#progress),
      isCurrent || expireKeptContainers(cluster, this.#history.releases, this.#progress),
    ]);
    if (!isCurrent) await this.#history.pruneImages(containers.flatMap(({ spec }) => spec?.image ?? []));
    const mounted = copiesOf(containers);
    const replaced = [...copiesOf(this.#containers)].filter(([volume]) => !mounted.has(volume));
    await reportStoredFiles(replaced, cluster.engine, this.#progress);
    await this.pruneCopies(containers);
    return release;
  }

  /** Removes the copies that neither a release nor one of the containers has, such as those of a failed deploy. */
  async pruneCopies(containers = this.#containers): Promise<void> {
    const needed = copiesOf([...containers, ...this.#history.releases.flatMap(({ services }) => services)]);
    await removeCopies(
      this.#copies.filter((volume) => !needed.has(volume)),
      this.#cluster.engine,
      this.#progress,
    );
  }
}

/** Whether a deploy that failed or was interrupted has left the container. */
function isUnfinished({ spec }: FoundContainer, { releases }: History): boolean {
  return (spec?.release ?? 0) > (releases[0]?.number ?? 0);
}

export function isUpToDate(container: FoundContainer, { spec, imageId = '' }: Wanted): boolean {
  return differences(container, { spec, imageId }).length === 0;
}

async function record(
  cluster: Cluster,
  history: History,
  number: number,
  provenance: Provenance,
  targets: readonly Workload[],
): Promise<Release> {
  const { current } = history;
  const containers = releasedContainers(serviceContainers(cluster));
  const described = serviceKeys(containers).map(async (key): Promise<ReleasedService[]> => {
    const own = containersOf(key, containers).sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
    const [newest] = own;
    if (!newest?.spec) return [];
    const [known, target] = [
      current?.services.find((each) => isSameService(each, key)),
      targets.find((each) => isSameService(each, key)),
    ];
    const dependsOn = target ? lastingDependencies(target, targets) : (known?.dependsOn ?? []);
    if (known && isAsReleased(newest, known)) return [{ ...known, count: countOf(own), dependsOn }];
    const image = await keepSource(newest, newest.spec.image, cluster);
    return [
      {
        ...key,
        count: countOf(own),
        dependsOn,
        spec: { release: number, ...withoutRuntime(newest.spec) },
        ...(image && { image }),
      },
    ];
  });
  const services = (await Promise.all(described)).flat();
  const secrets = await collectSecrets(
    services.map(({ spec }) => spec),
    new Map(),
    containers,
    cluster.engine,
  );
  const backedUp = runningBackups(cluster).map(({ spec }) => spec.backup.service);
  const release = {
    number,
    createdAt: new Date().toISOString(),
    ...provenance,
    ...(current && { previous: current.number }),
    changes: releaseChanges(current?.services ?? [], services),
    services,
    ...(backedUp.length > 0 && { backedUp }),
    secrets: Object.fromEntries([...secrets].map(([version, text]) => [version, text.toString('base64')])),
  };
  await history.add(release);
  return release;
}

/** A rollback runs no jobs, so the dependencies of a job take its place. */
function lastingDependencies(target: Workload, targets: readonly Workload[]): Dependency[] {
  const jobs = allDependencies(target, targets).filter(({ spec }) => spec.isJob);
  return [target, ...jobs]
    .flatMap(({ dependsOn }) => dependsOn)
    .filter(({ service }) => !jobs.some((job) => job.service === service));
}

/**
 * Tags the image that a container runs, so that a rollback needs no build. The original is kept rather than the wrapped
 * image, which is larger and has the runtime of its time.
 */
async function keepSource(
  container: FoundContainer,
  named: string,
  { name, engine }: Cluster,
): Promise<string | undefined> {
  const source = (await runsSource(container, named, engine)) ? named : container.imageId;
  const content = await engine.imageContent(source);
  // After a prune, a rollback finds the wrapped image by this name.
  if (!content) return isReleaseName(named, name) ? named : undefined;
  const tag = releaseName(name, content.digest);
  if (source !== tag) await engine.tagImage(source, tag);
  return tag;
}
