import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { CLUSTER_LABEL } from '../../model/labels.ts';
import { shortName } from '../../model/own-images.ts';
import { pinsOf } from '../../model/pins.ts';
import { isReleaseName } from '../../model/release-name.ts';
import type { Cluster } from '../cluster.ts';
import { logsVolume } from '../kept-logs.ts';
import { type AppRecord, parseAppRecord } from './app-record.ts';
import { type BuildRecord, mergeBuildRecords, parseBuildRecords } from './build-record.ts';
import { type Release, releaseFile } from './release.ts';

export const KEPT_RELEASES = 5;
const FILES = Array.from({ length: KEPT_RELEASES }, (_, index) => `${index}.json`);
/** This file holds the number of the current release. */
const CURRENT = 'current';
/** This file holds the `AppRecord`. */
const APP = 'app.json';
/** This file holds the `BuildRecord`s. */
const BUILDS = 'builds.json';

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
  #app: AppRecord;
  /** The app's record as it is stored, which `app` overrides once it is obsolete. */
  #stored: AppRecord;
  #builds: readonly BuildRecord[];
  /** Files that go with the next write. */
  #queued: (readonly [string, string])[] = [];

  static async read(place: Place): Promise<History> {
    const { volumes } = place.engine;
    const history = new History(place, await volumes.readFiles(volumeName(place.name)));
    const { app, releases } = history;
    if (app.left) {
      const exists = await Promise.all(app.left.map(({ source }) => volumes.exists(source)));
      const left = app.left.filter((_, index) => exists[index]);
      const isNeeded = left.length + releases.length > 0 || app.recovering;
      history.#app = isNeeded ? { ...app, left } : { isProtected: false };
    }
    return history;
  }

  /**
   * Deletes the releases of a cluster that has no containers, with their logs, pins and image tags. The app's record
   * stays while it guards data that was left.
   */
  async discard(): Promise<void> {
    const place = this.#place;
    const { isProtected, repository, left = [], recovering = [] } = this.#app;
    if (recovering.length > 0 || (left.length > 0 && (isProtected || repository)))
      await this.#write(FILES.map((name) => [name, '']));
    else await place.engine.volumes.discard(volumeName(place.name));
    await place.engine.volumes.discard(logsVolume(place.name));
    const pins = pinsOf({ name: place.name, all: await place.engine.containers() });
    await Promise.all(pins.map(({ id }) => place.engine.remove(id)));
    // Image retention would keep the last wrapped images, which nothing can name without the history.
    await untag(place, (name) => isReleaseName(name.replace(/-(backup-)?node$/, ''), place.name));
  }

  private constructor(place: Place, files: ReadonlyMap<string, string>) {
    this.#place = place;
    for (const [name, text] of files) {
      const parsed = v.safeParse(releaseFile, text);
      if (parsed.success) this.#releases.set(name, parsed.output);
    }
    this.#current = Number(files.get(CURRENT));
    this.#stored = parseAppRecord(files.get(APP));
    this.#app = this.#stored;
    this.#builds = parseBuildRecords(files.get(BUILDS));
  }

  /** The newest first. */
  get builds(): readonly BuildRecord[] {
    return this.#builds;
  }

  get app(): AppRecord {
    return this.#app;
  }

  /** The newest first. */
  get releases(): Release[] {
    return [...this.#releases.values()].sort((a, b) => b.number - a.number);
  }

  /** The release that was deployed or rolled back to last. */
  get current(): Release | undefined {
    return this.find(this.#current) ?? this.releases[0];
  }

  /** The current release, or its predecessor from an app file if `rollcall up` or an image has changed that since. */
  get lastFromFile(): Release | undefined {
    let release = this.current;
    while (release && !release.files && !release.commit) release = this.find(release.previous);
    return release;
  }

  find(number: number | undefined): Release | undefined {
    return this.releases.find((each) => each.number === number);
  }

  /** Stores a release as the current one. Call this and the other writing methods under the cluster's lock. */
  async add(release: Release): Promise<void> {
    // The release that is being replaced is the target of a rollback, however old it is.
    const oldest = this.releases.findLast(({ number }) => number !== release.previous);
    const name =
      FILES.find((each) => !this.#releases.has(each)) ??
      FILES.find((each) => this.#releases.get(each) === oldest) ??
      '0.json';
    await this.#write([
      [name, JSON.stringify(release)],
      [CURRENT, String(release.number)],
    ]);
    this.#current = release.number;
    this.#releases.set(name, release);
  }

  /** Stores the builds of a deploy. If `action` adds a release, they share its requests. */
  async withBuilds(latest: readonly BuildRecord[], action: () => Promise<unknown>): Promise<void> {
    if (!isDeepStrictEqual(latest, this.#builds.slice(0, latest.length))) {
      this.#builds = mergeBuildRecords(latest, this.#builds, this.#releasedImages);
      this.#queued.push([BUILDS, JSON.stringify(this.#builds)]);
    }
    await action();
    if (this.#queued.length > 0) await this.#write([]);
  }

  async setCurrent({ number }: Release): Promise<void> {
    await this.#write([[CURRENT, String(number)]]);
    this.#current = number;
  }

  async setApp(app: AppRecord): Promise<void> {
    if (!isDeepStrictEqual(app, this.#stored)) await this.#write([[APP, JSON.stringify(app)]]);
    this.#stored = app;
    this.#app = app;
  }

  /**
   * Removes the tags of images that no release uses, which includes those of failed deploys.
   *
   * @param inUse names to keep anyway
   */
  async pruneImages(inUse: readonly string[]): Promise<void> {
    const kept = new Set([...this.#releasedImages, ...inUse]);
    await untag(this.#place, (name) => isReleaseName(name, this.#place.name) && !kept.has(shortName(name)));
  }

  get #releasedImages(): string[] {
    return this.releases.flatMap(({ services }) => services.flatMap(({ image }) => image ?? []));
  }

  async #write(files: readonly (readonly [string, string])[]): Promise<void> {
    const { name: cluster, engine } = this.#place;
    const name = volumeName(cluster);
    await engine.volumes.ensure({ name, labels: { [CLUSTER_LABEL]: cluster } });
    await engine.volumes.writeFiles(name, new Map([...files, ...this.#queued.splice(0)]));
  }
}

function volumeName(cluster: string): string {
  return `rollcall.releases.${cluster}`;
}

async function untag({ engine }: Place, isUnwanted: (name: string) => boolean): Promise<void> {
  const names = (await engine.images()).flatMap((image) => image.names);
  for (const name of names.filter(isUnwanted)) await engine.removeUnusedImage(name);
}
