/** Replaces each of production's mounts with a place in the rehearsal's volumes. */

import { posix } from 'node:path';
import type { Spec } from '../../model/container.ts';
import { isWritableCopy } from '../../model/copies.ts';
import { DATA_STORE } from '../../model/data-stores.ts';
import { CliError } from '../../model/errors.ts';
import { isBelow, isReadOnlyVolume, isSystemPath, volumeSource } from '../../model/mounts.ts';
import { all } from '../../support/async.ts';
import { locationOf } from '../restore/parts.ts';
import type { Part } from '../restore/record.ts';
import { guardPath, type Sandbox } from './sandbox.ts';

const COPIED_MB_MAX = 200;

/** Takes triples of arguments, and prints what it has made of each. A copy of a socket leads nowhere. */
const SEED_SCRIPT = `while [ $# -gt 0 ]; do
  to=$2; kind=directory
  if [ ! -e "$1" ]; then chmod 1777 "$to"; echo "$2 new"; shift 3; continue; fi
  if [ ! -d "$1" ]; then to=$2/file; kind=file; fi
  if [ $3 = copy ] && [ "$(timeout 20 du -sm "$1" | cut -f1)" -le ${COPIED_MB_MAX} ]; then
    cp -aT "$1" "$to" || true; echo "$2 $kind copied"
  else
    touch "$to"; chown --reference="$1" "$to"; chmod --reference="$1" "$to"; echo "$2 $kind"
  fi
  shift 3
done`;

type Location = Pick<Part, 'source' | 'subpath'>;

interface Place extends Location {
  readonly content: 'snapshot' | 'copy' | 'nothing';
  /** An index into the sandbox's volumes. */
  readonly volume: number;
  /** In that volume. */
  path: string;
  /** Production lacks it, or it is too large to copy. */
  isFromImage?: boolean;
}

const isWithin = (inner: Location, outer: Location) => isBelow(`${locationOf(inner)}/`, locationOf(outer));

export class Storage {
  readonly #places: Place[] = [];
  readonly #specs: readonly Spec[];
  /** The first ones are for the downloads. */
  volumes: number;

  /**
   * @param specs all that will run
   * @param snapshots the mounts that each snapshot fills
   */
  constructor(specs: readonly Spec[], snapshots: readonly { parts: readonly Part[]; isDump: boolean }[]) {
    this.#specs = specs;
    this.volumes = snapshots.length;
    const add = ({ source, subpath }: Location, content: Place['content']) =>
      this.#places.push({ source, subpath, content, volume: this.volumes++, path: '' });
    for (const [volume, { parts, isDump }] of snapshots.entries()) {
      for (const part of parts) {
        if (isDump) add(part, part.hasOnlyFiles ? 'copy' : 'nothing');
        else this.#places.push({ ...part, content: 'snapshot', volume });
      }
    }
    const others = specs.flatMap((spec) => [
      // The files of a running database are inconsistent, and its queues hold production's jobs.
      ...mountsOf(spec).map((each) => ({
        ...each,
        isData:
          DATA_STORE.test(spec.image) &&
          !each.isReadOnly &&
          /\/data(\/db)?$|_data$|^\/(var\/lib|bitnami)\//.test(each.target),
      })),
      ...Object.values(spec.extras?.mountedFiles ?? {})
        .filter(({ volume }) => isWritableCopy(volume))
        .map(({ volume }) => ({ source: volume, subpath: '', isData: false })),
    ]);
    for (const each of others.sort((a, b) => locationOf(a).length - locationOf(b).length))
      if (!this.#places.some((place) => isWithin(each, place))) add(each, each.isData ? 'nothing' : 'copy');
  }

  /** Fills what no snapshot has filled. Call it after the downloads. @returns notes on what stays empty */
  async seed(sandbox: Sandbox): Promise<string[]> {
    const { engine } = sandbox.context;
    const seeded = this.#places.filter(({ content }) => content !== 'snapshot');
    const volumes: Record<string, string> = {};
    const triples = await all(seeded, async ({ source, subpath, volume, content }) => {
      const [live, copy] = [`/live/${volume}`, `/copy/${volume}`];
      // A mount would create it.
      if (await (source.startsWith('/') ? engine.hostFiles : engine.volumes).exists(source))
        volumes[live] = `${source}:${live}:ro`;
      volumes[copy] = `${sandbox.volumes[volume]}:${copy}`;
      return [posix.join(live, subpath), copy, content];
    });
    const notes: string[] = [];
    const command = ['/bin/sh', '-ec', SEED_SCRIPT, 'sh', ...triples.flat()];
    const { exitCode, log } = await sandbox.startTool(command, 'none', volumes, (line) => {
      const [copy, kind, isCopied] = line.split(' ');
      const place = seeded.find(({ volume }) => copy === `/copy/${volume}`);
      if (!place) return;
      const isTooLarge = place.content === 'copy' && kind !== 'new' && !isCopied;
      Object.assign(place, { path: kind === 'file' ? kind : '', isFromImage: kind === 'new' || isTooLarge });
      if (isTooLarge)
        notes.push(
          `${locationOf(place)} is empty in the copy, because it has no backup and exceeds ${COPIED_MB_MAX} MB`,
        );
    });
    if ((await exitCode) !== 0)
      throw new CliError('REHEARSAL_FAILED', "could not prepare the copy's volumes", { advice: log() });
    // A mount may be newer than the snapshot.
    const paths = this.#specs
      .flatMap(mountsOf)
      .map((each) => this.#find(each))
      .map(({ volume, path }) => posix.join(guardPath(volume), path));
    await engine.exec(sandbox.guard.id, [
      '/bin/sh',
      '-c',
      'for path; do test -e "$path" || mkdir -pm 777 "$path"; done',
      'sh',
      ...paths,
    ]);
    return notes;
  }

  /** The mounts of a spec in the copy. Those that lead to the host itself are left out. */
  mounts(spec: Spec, sandbox: Pick<Sandbox, 'volumes'>) {
    const volumes = Object.fromEntries(
      Object.entries(spec.volumes ?? {}).filter(([, text]) => !volumeSource(text)),
    );
    const subpaths: Record<string, string> = {};
    for (const { target, isReadOnly, ...location } of mountsOf(spec)) {
      const { volume, path, isFromImage } = this.#find(location);
      // The engine would give an empty volume the owner that the path has in the image.
      volumes[target] =
        `${sandbox.volumes[volume]}:${target}:${isReadOnly ? 'ro' : 'rw'}${isFromImage ? '' : ',nocopy'}`;
      if (path) subpaths[target] = path;
    }
    const mountedFiles = { ...spec.extras?.mountedFiles };
    for (const [target, copy] of Object.entries(mountedFiles).filter(([, { volume }]) =>
      isWritableCopy(volume),
    ))
      mountedFiles[target] = {
        ...copy,
        volume: String(sandbox.volumes[this.#find({ source: copy.volume, subpath: '' }).volume]),
      };
    return { volumes, subpaths, mountedFiles };
  }

  #find(location: Location): Place {
    const [place] = this.#places
      .filter((each) => isWithin(location, each))
      .sort((a, b) => locationOf(b).length - locationOf(a).length);
    if (!place) throw new Error(`the rehearsal has no place for ${locationOf(location)}`);
    return {
      ...place,
      path: posix.join('/', place.path, locationOf(location).slice(locationOf(place).length)).slice(1),
    };
  }
}

function mountsOf({ volumes = {}, extras }: Spec) {
  return Object.entries(volumes).flatMap(([target, text]) => {
    const source = volumeSource(text);
    if (!source || isSystemPath(source)) return [];
    return { target, source, subpath: extras?.subpaths?.[target] ?? '', isReadOnly: isReadOnlyVolume(text) };
  });
}
