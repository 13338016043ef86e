/** The marked steps for data outside volumes, with the lines that would keep it. */

import { posix } from 'node:path';
import type { ContainerFiles } from '../../engine/container-files.ts';
import type { Engine } from '../../engine/engine.ts';
import { execProgram } from '../../engine/exec-program.ts';
import type { FoundContainer, Spec } from '../../model/container.ts';
import type { CliError } from '../../model/errors.ts';
import { KEPT_LIMIT_TEXT, KEPT_LIMITS } from '../../model/kept-containers.ts';
import { shortId } from '../../model/kept-name.ts';
import type { Risk } from '../../model/risk.ts';
import { riskyChanges } from '../../model/risk.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import { all } from '../../support/async.ts';
import { abbreviate, INLINE_ITEMS_MAX } from '../../support/message.ts';
import { dataVolumes } from '../backups/spec.ts';
import type { Location } from './candidates.ts';
import { volumePathFor } from './candidates.ts';
import type { Examined } from './examine.ts';
import { KEPT_BYTES_MAX, KEPT_SIZE_TEXT, printablePath } from './keep-copy.ts';
import type { Move } from './moves.ts';
import { belongsIn, movedLocations } from './moves.ts';
import { isWithin, mountedPaths, TEMPORARY_HOME } from './written.ts';

/** One risk for each service. */
export async function lossRisks(
  examined: readonly Examined[],
  { workloads = [] }: DesiredApp,
  files: ContainerFiles,
): Promise<Risk[]> {
  const losing = examined.filter(({ locations }) => locations.length > 0);
  const services = [...new Set(losing.flatMap(({ container }) => container.service ?? []))];
  return await all(services, async (service): Promise<Risk> => {
    const own = losing.filter(({ container }) => container.service === service);
    const locations = [
      ...new Map(own.flatMap((each) => each.locations).map((each) => [each.path, each])).values(),
    ];
    const isTooLarge = (await all(own, ({ container }) => files.writtenBytes(container.id))).some(
      (bytes) => bytes > KEPT_BYTES_MAX,
    );
    const copy = isTooLarge
      ? `it exceeds ${KEPT_SIZE_TEXT}, so the copy that stays may lack any of it`
      : `a copy of up to ${KEPT_SIZE_TEXT} stays in a separate volume`;
    const { spec, role } = workloads.find((each) => each.service === service) ?? own[0]?.container ?? {};
    // The user expects a move, but the volume has other data, which may be that of a failed attempt.
    const isMissed = Object.keys(dataVolumes(spec ?? {})).some((path) =>
      locations.some(
        (each) =>
          belongsIn(each, path) && !own.some(({ container }) => mountedPaths(container).includes(path)),
      ),
    );
    return {
      kind: 'change',
      text: `${service} loses the data outside its volumes: ${abbreviate(locations.map(locationText))}; ${copy}`,
      advice: adviceFor(service, locations.slice(0, INLINE_ITEMS_MAX), spec, role === 'plain'),
      ...((isTooLarge || isMissed) && { needsConsent: true }),
    };
  });
}

/** For the files in an unknown format, if the containers are too large to be kept. */
export async function oversizeRisks(examined: readonly Examined[], files: ContainerFiles): Promise<Risk[]> {
  const unsure = examined.filter(({ locations, written }) => locations.length === 0 && written.length > 0);
  if (unsure.length === 0) return [];
  const writers = examined.filter(({ writtenCount }) => writtenCount > 0);
  const sizes = await all(writers, ({ container }) => files.writtenBytes(container.id));
  if (sizes.reduce((sum, each) => sum + each, 0) <= KEPT_LIMITS.bytes) return [];
  const services = abbreviate([...new Set(unsure.flatMap(({ container }) => container.service ?? []))]);
  const paths = abbreviate([...new Set(unsure.flatMap(({ written }) => written).map(printablePath))]);
  return [
    {
      kind: 'change',
      text: `${services} may lose ${paths}: the replaced containers have written more outside their volumes than the ${KEPT_LIMIT_TEXT} that Rollcall keeps`,
      advice: [
        'Mount a volume for these files, or for the large ones. If you do not need these files, list them under x-rollcall.disposable.',
      ],
    },
  ];
}

/** Only the user can tell whether the new release looks there. */
export function relocationRisks(move: Move): Risk[] {
  const loose = move.from
    .flatMap((each) => movedLocations(move, each))
    .filter(({ path, isLoose }) => isLoose && !isWithin(path, move.path));
  const paths = abbreviate([...new Set(loose.map(({ path }) => printablePath(path)))]);
  if (!paths) return [];
  return [
    {
      kind: 'change',
      text: `${paths} moves to ${move.path}, where the new release of ${move.service} must look for it`,
      advice: [
        "Rollcall cannot check that. Confirm this step if you have changed the path in the app's settings.",
      ],
    },
  ];
}

/** For a container whose files could not be listed. @param error undefined if its host has no connection */
export function unreadRisks(
  { node, service, mounts }: FoundContainer,
  error: CliError | undefined,
  { workloads = [] }: DesiredApp,
): Risk[] {
  const getsVolume = workloads
    .filter((each) => each.service === service)
    .flatMap(({ spec }) => Object.keys(dataVolumes(spec)))
    .some((path) => !mounts.some((old) => old.path === path));
  if (error) {
    const text = `${node} may have data outside its volumes: ${error.message}`;
    return [{ kind: 'change', text, ...(getsVolume && { needsConsent: true }) }];
  }
  const text = `the files of ${node} do not move to its new volume, because there is no connection to its host`;
  return riskyChanges(getsVolume ? [text] : []);
}

function locationText({ kind, path, isLoose }: Location): string {
  const [file, directory] =
    kind === 'database' ? ['the database', 'a database in'] : ['the file', 'files in'];
  return `${isLoose ? file : directory} ${printablePath(path)}`;
}

function adviceFor(
  service: string,
  locations: readonly Location[],
  spec: Spec | undefined,
  isPlain: boolean,
): string[] {
  const taken = Object.entries(dataVolumes(spec ?? {})).filter(([path]) =>
    locations.some((each) => belongsIn(each, path)),
  );
  const notes = taken.map(
    ([, source]) =>
      `${source} does not receive this data. Only a whole, empty directory does, and only one container's database.`,
  );
  const free = locations.filter((each) => !taken.some(([path]) => belongsIn(each, path)));
  if (free.length === 0) return notes;
  const paths = [...new Set(free.map(volumePathFor))];
  const nameOf = (path: string) => `${service}${path}`.replace(/[^\w]+/g, '-');
  const mounts = paths.map((path) => printablePath(`${nameOf(path)}:${path}`));
  const relocations = free
    .filter(({ isLoose }) => isLoose)
    .map(
      (each) =>
        `Also configure the app to use ${printablePath(posix.join(volumePathFor(each), posix.basename(each.path)))}, and confirm that move in the next deploy.`,
    );
  if (!spec?.isFromFile)
    return [
      ...notes,
      `To keep using the data, deploy with ${mounts.map((each) => `-v ${each}`).join(' ')}.`,
      ...relocations,
    ];
  const disposable = `${isPlain ? 'plain: true, ' : ''}disposable: [${free.map(({ path }) => printablePath(path)).join(', ')}]`;
  return [
    ...notes,
    'To keep using the data, add these lines to the Compose file. The deploy then moves the data into the new volumes.',
    ...['  services:', `    ${service}:`, '      volumes:', ...mounts.map((each) => `        - ${each}`)],
    ...['  volumes:', ...paths.map((path) => `    ${nameOf(path)}:`)],
    ...relocations,
    `If you do not need it, set this in the x-rollcall of ${service}: { ${disposable} }`,
  ];
}

/** Prints each mount in its arguments for which that directory has a namesake with content, and then the namesake. */
const FIND_BYPASSED = `for mount; do rest=$mount; while [ "$rest" != "\${rest#*/}" ]; do rest=\${rest#*/}; path=${TEMPORARY_HOME}/$rest
  [ "$(realpath "$path")" = "$path" ] && [ -n "$(ls -A "$path")" ] && echo "$mount:$path"; done; done 2> /dev/null`;

/** An earlier runtime replaced a read-only home, so that the app wrote to a tmpfs instead of its volume there. */
export async function bypassedVolumeRisks(
  { id, node, role, state, mounts }: FoundContainer,
  engine: Engine,
): Promise<Risk[]> {
  const paths = mounts.filter(({ isWritable }) => isWritable).map(({ path }) => path);
  if (role !== 'backend' || state !== 'running' || paths.length === 0) return [];
  const { stdout = '' } =
    (await execProgram(engine, id, 'busybox', ['sh', '-c', FIND_BYPASSED, 'sh', ...paths])) ?? {};
  return [...stdout.matchAll(/^(\/[^:\n]+):(\/.+)$/gm)].map(([, mount = '', path = '']) => ({
    kind: 'change',
    text: `${node} loses the files in ${printablePath(path)}, which were meant for its volume at ${printablePath(mount)}`,
    advice: [
      `To keep them, first run: docker exec ${shortId(id)} /opt/rollcall/bin/busybox cp -a ${printablePath(`${path}/.`)} ${printablePath(mount)}`,
    ],
    needsConsent: true,
  }));
}
