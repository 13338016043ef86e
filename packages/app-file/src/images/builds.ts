/** Decides which of an app's builds have to run, and records them for the next deploy. */

import type { BuildRecord } from '@rollcall/deploy';
import type { ImageHost } from '@rollcall/drivers';
import { type BuildSite, type BuiltImage, buildImage } from './build.ts';
import { prepareBuiltImage } from './built-image.ts';
import type { HeadStart } from './head-start.ts';
import { ancestryOf, readAncestryInputs } from './inputs/ancestry.ts';
import { coversSteps } from './inputs/build-inputs.ts';
import { hasChangedBase, localBases } from './inputs/local-bases.ts';
import type { PendingImage } from './pending-image.ts';
import { findPrunedImage, type ImageUsers } from './pruned-image.ts';
import type { Build } from './run-build.ts';

export interface BuildHost extends ImageHost {
  /** Called before each build. */
  beforeBuild?(): Promise<void>;
  readonly headStart?: HeadStart | undefined;
}

export class Builds {
  /** The builds whose images this deploy uses. */
  readonly records: BuildRecord[] = [];
  readonly #all: readonly Build[];
  readonly #site: BuildSite;
  readonly #host: BuildHost;
  readonly #finished = new Map<Build, BuiltImage>();

  constructor(all: readonly Build[], site: BuildSite, host: BuildHost) {
    this.#all = all;
    this.#site = site;
    this.#host = host;
  }

  /** @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT` */
  async prepare(build: Build, users: ImageUsers): Promise<PendingImage> {
    const { service, architecture } = build;
    const { engine, local, recorded, rebuilds } = this.#site;
    const ancestry = await ancestryOf(build, this.#all, this.#site);
    const { parents, images } = ancestry;
    const read = () => readAncestryInputs(ancestry, this.#site, this.#host);
    const inputs = await read();
    const same = recorded.filter((each) => !rebuilds && 'digest' in inputs && each.inputs === inputs.digest);
    const record = same.find((each) => each.service === service) ?? same[0];
    if (record) {
      const builders = local && record.isOnServer ? [local, engine] : [local ?? engine];
      const [stored, ...changes] = await Promise.all([
        engine.finishedImage(record.image),
        ...builders.map((builder) => hasChangedBase(record.bases, { images, architecture }, builder)),
      ]);
      const found = stored
        ? { name: record.image, config: stored.config }
        : await findPrunedImage(record.image, users, engine);
      if (found && !changes.includes(true)) {
        this.records.push({ ...record, service });
        this.#host.headStart?.remember(build, record.isOnServer ? undefined : record.inputs);
        return found;
      }
    }

    if ('doubt' in inputs) this.#host.progress.print(`  building ${service}, because ${inputs.doubt}\n`);
    const steps: (readonly string[] | undefined)[] = [];
    for (const parent of parents) steps.push((await this.#run(parent)).steps);
    const built = await this.#run(build, 'digest' in inputs ? inputs.digest : undefined);
    const [pending, bases, after] = await Promise.all([
      prepareBuiltImage(build, built, this.#site, this.#host),
      localBases(images, built.builder),
      // A file may have been edited during the build.
      read(),
    ]);
    const isKnown =
      'digest' in inputs &&
      'digest' in after &&
      inputs.digest === after.digest &&
      [...steps, built.steps].every((each) => coversSteps(inputs, each));
    const isOnServer = built.builder === engine;
    this.#host.headStart?.remember(build, isKnown && !isOnServer ? inputs.digest : undefined);
    this.records.push({
      service,
      image: pending.name,
      ...(isKnown && { inputs: inputs.digest }),
      bases,
      isOnServer,
      ...(built.cache && { cache: built.cache }),
    });
    return pending;
  }

  /** @param inputs their digest, if it is known */
  async #run(build: Build, inputs?: string): Promise<BuiltImage> {
    await this.#host.beforeBuild?.();
    const early = await this.#host.headStart?.claim(build, inputs);
    const built =
      this.#finished.get(build) ?? (await buildImage(build, this.#all, this.#site, this.#host, early));
    this.#finished.set(build, built);
    return built;
  }
}
