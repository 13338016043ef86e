/** Gives a service's new, empty volume the files that its containers have at that path. */

import { posix } from 'node:path';
import type { ContainerFiles } from '../../engine/container-files.ts';
import type { VolumeDefinition } from '../../engine/volume-store.ts';
import { otherChange } from '../../execute/change.ts';
import { restore } from '../../execute/displace.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { Step } from '../../execute/steps.ts';
import { call, nested } from '../../execute/steps.ts';
import type { FoundContainer } from '../../model/container.ts';
import { isLive } from '../../model/container.ts';
import { isNamedWorker } from '../../model/endpoints.ts';
import { CliError } from '../../model/errors.ts';
import { TEMPORARY_LABEL } from '../../model/labels.ts';
import { isBelow } from '../../model/mounts.ts';
import type { DesiredApp, Failure, ReleaseRecord } from '../../plan/desired.ts';
import type { Planning } from '../../plan/planning.ts';
import type { Cluster } from '../../state/cluster.ts';
import { readCluster } from '../../state/cluster.ts';
import { mounting, removeKeptContainers } from '../../state/kept-containers.ts';
import { markPending, NO_RELEASE, pendingRelease } from '../../state/pending.ts';
import { serviceContainers } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { abbreviate } from '../../support/message.ts';
import { dataVolumes } from '../backups/spec.ts';
import { contentOf } from '../recovery/presence.ts';
import { RUNS_RELEASE } from '../releases/transaction.ts';
import type { Location } from './candidates.ts';
import { pathsOf, volumePathFor } from './candidates.ts';
import type { Examined } from './examine.ts';
import { createKeptVolume } from './keep-copy.ts';
import { isWithin, mountedPaths } from './written.ts';

/** On a volume that was created for a move. Its value lists the containers that had the files. */
const MOVED_LABEL = 'rollcall.moved-from';

export interface Move {
  readonly service: string;
  readonly path: string;
  /** A volume or a host path. */
  readonly source: string;
  /** In the order of their copies, so the files of the last one prevail. */
  readonly from: readonly Examined[];
  /** A failed deploy has filled the volume before, and the containers have run since. */
  readonly isRepeated: boolean;
}

/** The locations that arrive in the volume. Databases cannot be merged, so only one container's do. */
export function movedLocations({ path, from }: Pick<Move, 'path' | 'from'>, examined: Examined): Location[] {
  if (!from.includes(examined)) return [];
  return examined.locations.filter(
    (each) => belongsIn(each, path) && (each.kind === 'files' || examined === from.at(-1)),
  );
}

export function belongsIn(location: Location, path: string): boolean {
  const { files = [] } = location;
  const hasAll = files.length > 0 && files.every((each) => isBelow(each, path));
  return hasAll || isWithin(location.path, path) || volumePathFor(location) === path;
}

export async function findMoves(
  examined: readonly Examined[],
  { workloads = [] }: DesiredApp,
  cluster: Cluster,
): Promise<Move[]> {
  const { engine } = cluster;
  const wanted = workloads.flatMap(({ service, spec }) =>
    Object.entries(dataVolumes(spec)).flatMap(([path, source]) => {
      const from = examined.filter(
        ({ container, locations, written }) =>
          container.service === service &&
          !mountedPaths(container).some((each) => isWithin(path, each)) &&
          (locations.some((each) => belongsIn(each, path) || isBelow(path, each.path)) ||
            written.some((each) => isBelow(each, path))),
      );
      const isFile = from.some(({ locations }) =>
        locations.some((each) => each.isLoose && each.path === path),
      );
      return from.length > 0 && !isFile && !spec.extras?.subpaths?.[path]
        ? [{ service, path, source, from: from.reverse() }]
        : [];
    }),
  );
  // A web service and its worker may get the same volume.
  const isWorker = ({ from }: Pick<Move, 'from'>) =>
    Number(from.some(({ container: { spec } }) => spec && isNamedWorker(spec)));
  const distinct = wanted
    .sort((a, b) => isWorker(a) - isWorker(b))
    .filter((move) => wanted.find(({ source }) => source === move.source) === move);
  const moves = await all(distinct, async (move): Promise<Move[]> => {
    if ((await contentOf(move.source, engine)) !== 'present') return [{ ...move, isRepeated: false }];
    const label = (await engine.volumes.list(MOVED_LABEL)).find(({ name }) => name === move.source)?.labels?.[
      MOVED_LABEL
    ];
    const isMounted = cluster.all.some(
      ({ labels, mounts }) =>
        !(TEMPORARY_LABEL in labels) && mounts.some(({ source }) => source === move.source),
    );
    const isRepeated =
      !isMounted && move.from.some(({ container }) => label?.split(',').includes(container.id));
    return isRepeated ? [{ ...move, isRepeated }] : [];
  });
  return moves.flat();
}

/** Labels the new volumes, and keeps a rollback from leaving them. */
export function withMovedVolumes(desired: DesiredApp, moves: readonly Move[]): DesiredApp {
  const { record } = desired;
  const volumes = (
    desired.volumes ??
    moves.flatMap(({ source }): VolumeDefinition[] => (source.startsWith('/') ? [] : [{ name: source }]))
  ).map((volume) => {
    const ids = moves.find(({ source }) => source === volume.name)?.from.map(({ container }) => container.id);
    // Removing any other kind of volume does not empty it.
    const isLocal =
      (volume.driver ?? 'local') === 'local' && Object.keys(volume.driverOptions ?? {}).length === 0;
    return ids && isLocal ? { ...volume, labels: { ...volume.labels, [MOVED_LABEL]: ids.join() } } : volume;
  });
  return {
    ...desired,
    volumes,
    ...(record && { record: { ...record, recover: (failure) => recoverOthers(failure, record, moves) } }),
  };
}

/** Once its old containers are gone, a service would start empty in the earlier release. */
async function recoverOthers(
  failure: Failure,
  record: ReleaseRecord,
  moves: readonly Move[],
): Promise<CliError> {
  let partial: { cluster: Cluster; services: string[] } | undefined;
  const apply: Failure['apply'] = (fallback, cluster) => {
    const isGone = ({ container }: Examined) => !cluster.all.some(({ id }) => id === container.id);
    const services = [
      ...new Set(moves.filter(({ from }) => from.every(isGone)).map(({ service }) => service)),
    ];
    if (services.length > 0) partial = { cluster, services };
    const workloads = (fallback.workloads ?? []).filter(({ service }) => !services.includes(service));
    const obsolete = (fallback.obsolete ?? []).filter(({ service }) => !services.includes(service));
    return failure.apply({ ...fallback, workloads, obsolete }, cluster);
  };
  const error = (await record.recover?.({ ...failure, apply })) ?? failure.error;
  if (!partial) return error;
  await markPending(await readCluster(partial.cluster), pendingRelease(partial.cluster) ?? NO_RELEASE);
  const advice = [
    ...error.adviceText.filter((line) => !RUNS_RELEASE.test(String(line))),
    `The rollback left out ${abbreviate(partial.services)}, whose data is now in a volume that the earlier release lacks.`,
  ];
  return new CliError(error.code, error.message, { advice, cause: error });
}

/** The files move before anything else changes, so that a migration finds them. Their containers stay stopped from then on. */
export function aroundMoves(
  steps: readonly Step[],
  moves: readonly Move[],
  files: ContainerFiles,
  { desired, scheduler }: Planning,
): Step[] {
  const containers = [...new Set(moves.flatMap(({ from }) => from.map(({ container }) => container)))];
  // A scheduler would remove a container that stops.
  const tasks = containers.filter((each) => scheduler?.owns(each));
  const changes = moves.map(({ service, path, source }) =>
    otherChange(
      'move',
      service,
      `its files to ${source} at ${path}`,
      'it stops until its successor is ready',
    ),
  );
  const inner = nested(steps);
  return [
    {
      ...inner,
      changes: [...changes, ...inner.changes],
      holds: [...new Set(containers.flatMap(({ role, service }) => (role === 'backend' && service) || []))],
      operations: [
        ...moves.map((move) =>
          call('empty volume', (context) => requireEmpty(move, desired, files, context)),
        ),
        { do: 'drain', containers: tasks, afterwards: 'keep' },
        { do: 'retire', containers: containers.filter((each) => !tasks.includes(each)) },
        ...moves.map((move) => call('move files', (context) => fill(move, files, context))),
        ...inner.operations,
      ],
      onInterrupt: [call('resume', (context) => resumeUnlessMoved(containers, moves, context))],
      rollback: {
        subject: 'the move of the files',
        operations: [{ do: 'restore', containers, regardless: [] }],
        outcome: 'Containers that were not replaced still have their files.',
      },
    },
  ];
}

/** Ctrl-C must not leave a service stopped. Once a successor has the volume, that one serves. */
async function resumeUnlessMoved(
  containers: readonly FoundContainer[],
  moves: readonly Move[],
  context: StepContext,
): Promise<void> {
  const successors = serviceContainers(await context.read()).filter(({ mounts }) =>
    mounts.some(({ source }) => moves.some((move) => move.source === source)),
  );
  // The next deploy would start these on what is then an outdated copy.
  await all(
    successors.filter(({ state }) => state === 'created'),
    ({ id }) => context.engine.remove(id),
  );
  const mounted = successors.filter(isLive).flatMap(({ mounts }) => mounts.map(({ source }) => source));
  const left = containers.filter(
    ({ service }) => !moves.some((move) => move.service === service && mounted.includes(move.source)),
  );
  await restore(
    { do: 'restore', containers: left, regardless: [] },
    { ...context, signal: new AbortController().signal },
  );
}

/** @throws CliError `VOLUME_IN_USE` */
async function requireEmpty(
  { source, isRepeated }: Move,
  { volumes }: DesiredApp,
  files: ContainerFiles,
  context: StepContext,
): Promise<void> {
  const { engine, progress } = context;
  if (isRepeated) {
    // The failed release may have served requests.
    const into = await createKeptVolume(`${source}-before-${Date.now().toString(36)}`, context);
    await files.copy({ from: { volume: source }, into, paths: new Map([['/', '/']]), except: [] });
    progress.note(`what an earlier deploy left in ${source} is kept in the volume ${into}`);
    const leftovers = context.all.filter(
      ({ labels, mounts }) => TEMPORARY_LABEL in labels && mounts.some((each) => each.source === source),
    );
    await all(leftovers, ({ id }) => engine.remove(id));
    await removeKeptContainers(context, (kept) => mounting(kept, [source]));
    await engine.removeVolume(source);
    await engine.volumes.ensure(volumes?.find(({ name }) => name === source) ?? { name: source });
  }
  if (await engine.hostFiles.hasData(source))
    throw new CliError('VOLUME_IN_USE', `no files were moved to ${source}, because it is not empty`, {
      advice: 'Run the command again to see what happens to them instead.',
    });
}

async function fill(move: Move, files: ContainerFiles, { progress, signal }: StepContext): Promise<void> {
  const { path, source: into } = move;
  for (const examined of move.from) {
    const { container, locations } = examined;
    const moved = movedLocations(move, examined);
    const loose = moved.filter((each) => each.isLoose && !isWithin(each.path, path)).flatMap(pathsOf);
    const paths = new Map([[path, '/'], ...loose.map((each) => [each, `/${posix.basename(each)}`] as const)]);
    const others = locations
      .filter((each) => belongsIn(each, path) && !moved.includes(each))
      .flatMap(pathsOf);
    progress.waiting(`the files of ${container.node} to be copied`);
    await files
      .copy({
        from: { container: container.id },
        into,
        paths,
        except: [...mountedPaths(container), ...others],
        signal,
      })
      .finally(() => signal.throwIfAborted());
    progress.done(container.node, `files copied to ${into}`);
  }
}
