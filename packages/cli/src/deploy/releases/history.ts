import * as v from 'valibot';
import type { Cluster } from '../../cluster/cluster.ts';
import { shortName } from '../../images/own-images.ts';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import { isReleaseName } from '../../model/release-name.ts';
import { type Release, releaseFile } from './release.ts';

export const KEPT_RELEASES = 5;
/** This file holds the number of the current release. */
const CURRENT = 'current';

type Place = Pick<Cluster, 'name' | 'engine'>;

/**
 * The last releases of a cluster. They are in a volume on its engine, so every machine sees the same ones, and
 * `docker system prune` keeps them.
 *
 * The Engine API can write a file but not delete one, so a new release overwrites the file of the oldest. A file that an
 * interruption has truncated is ignored, and reused.
 */
export class History {
  readonly #place: Place;
  /** By file name. */
  readonly #releases = new Map<string, Release>();
  #current: number | undefined;

  static async read(place: Place): Promise<History> {
    return new History(place, await place.engine.volumes.readFiles(volumeName(place.name)));
  }

  /** Deletes the history of a cluster that has no containers, and the tags of its images. */
  static async discard(place: Place): Promise<void> {
    await place.engine.volumes.discard(volumeName(place.name));
    // Image retention would keep the last wrapped images, which nothing can name without the history.
    await untag(place, (name) => isReleaseName(name.replace(/-node$/, ''), place.name));
  }

  private constructor(place: Place, files: ReadonlyMap<string, string>) {
    this.#place = place;
    for (const [name, text] of files) {
      const parsed = v.safeParse(releaseFile, text);
      if (parsed.success) this.#releases.set(name, parsed.output);
    }
    this.#current = Number(files.get(CURRENT));
  }

  /** The newest first. */
  get releases(): Release[] {
    return [...this.#releases.values()].sort((a, b) => b.number - a.number);
  }

  /** The release that was deployed or rolled back to last. */
  get current(): Release | undefined {
    return this.find(this.#current) ?? this.releases[0];
  }

  find(number: number | undefined): Release | undefined {
    return this.releases.find((each) => each.number === number);
  }

  /** Stores a release as the current one. Call this and the other writing methods under the cluster's lock. */
  async add(release: Release): Promise<void> {
    const names = Array.from({ length: KEPT_RELEASES }, (_, index) => `${index}.json`);
    // The release that is being replaced is the target of a rollback, however old it is.
    const oldest = this.releases.findLast(({ number }) => number !== release.previous);
    const name =
      names.find((each) => !this.#releases.has(each)) ??
      names.find((each) => this.#releases.get(each) === oldest) ??
      '0.json';
    await this.#write([[name, JSON.stringify(release)]], release.number);
    this.#releases.set(name, release);
  }

  async setCurrent({ number }: Release): Promise<void> {
    await this.#write([], number);
  }

  /**
   * Removes the tags of images that no release uses, which includes those of failed deploys.
   *
   * @param inUse names to keep anyway
   */
  async pruneImages(inUse: readonly string[]): Promise<void> {
    const released = this.releases.flatMap(({ services }) => services.flatMap(({ image }) => image ?? []));
    const kept = new Set([...released, ...inUse]);
    await untag(this.#place, (name) => isReleaseName(name, this.#place.name) && !kept.has(shortName(name)));
  }

  async #write(files: readonly (readonly [string, string])[], current: number): Promise<void> {
    const { name: cluster, engine } = this.#place;
    const name = volumeName(cluster);
    await engine.volumes.ensure({ name, labels: { [CLUSTER_LABEL]: cluster } });
    await engine.volumes.writeFiles(name, new Map([...files, [CURRENT, String(current)]]));
    this.#current = current;
  }
}

function volumeName(cluster: string): string {
  return `rollcall.releases.${cluster}`;
}

async function untag({ engine }: Place, isUnwanted: (name: string) => boolean): Promise<void> {
  const names = (await engine.images()).flatMap((image) => image.names);
  for (const name of names.filter(isUnwanted)) await engine.removeUnusedImage(name);
}
