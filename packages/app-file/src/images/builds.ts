/** Decides which of an app's builds have to run, and records them for the next deploy. */
import { readFile } from 'node:fs/promises';
import { type BuildRecord, repositoryName, withTag } from '@rollcall/deploy';
import { baseImages, type ImageHost, type ServiceBuild, withLinkedBuilds } from '@rollcall/drivers';
import { mappingAt } from '../file/values.ts';
import { type Build, type BuildSite, type BuiltImage, buildImage } from './build.ts';
import { prepareBuiltImage } from './built-image.ts';
import { coversSteps, readInputs } from './inputs/build-inputs.ts';
import { hasChangedBase, localBases } from './inputs/local-bases.ts';
import type { PendingImage } from './pending-image.ts';
import { findPrunedImage, type ImageUsers } from './pruned-image.ts';

export interface BuildHost extends ImageHost {
  /** Called before each build. */
  beforeBuild?(): Promise<void>;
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
    const { parents, parts, images } = await this.#ancestry(build, new Set());
    const read = () => readInputs(parts, { ...this.#host, readSecret: (name) => this.#readSecret(name) });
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
        return found;
      }
    }

    if ('doubt' in inputs) this.#host.progress.print(`  building ${service}, because ${inputs.doubt}\n`);
    const steps: (readonly string[] | undefined)[] = [];
    for (const parent of parents) steps.push((await this.#run(parent)).steps);
    const built = await this.#run(build);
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

  async #run(build: Build): Promise<BuiltImage> {
    await this.#host.beforeBuild?.();
    const built = this.#finished.get(build) ?? (await buildImage(build, this.#all, this.#site, this.#host));
    this.#finished.set(build, built);
    return built;
  }

  /**
   * @returns `parents`: the services whose `image` a build uses, in build order. The builder needs them even if they
   * are unchanged. `parts`: all builds that contribute to the image. `images`: the other base images.
   */
  async #ancestry(build: Build, seen: Set<Build>) {
    seen.add(build);
    const parts: ServiceBuild[] = await withLinkedBuilds(build, this.#site.project.compose, this.#site.name);
    const [parents, images]: [Build[], string[]] = [[], []];
    for (const image of new Set((await Promise.all(parts.map(baseImages))).flat())) {
      const parent = this.#all.find((each) => fullName(each.image) === fullName(image));
      if (!parent && !image.includes('$')) images.push(image);
      if (!parent || seen.has(parent)) continue;
      const further = await this.#ancestry(parent, seen);
      parents.push(...further.parents, parent);
      parts.push(...further.parts);
      images.push(...further.images);
    }
    return { parents, parts, images };
  }

  async #readSecret(name: string): Promise<string> {
    const { project, name: cluster } = this.#site;
    const { document } = await project.read([], cluster);
    const { file, environment } = mappingAt(mappingAt(mappingAt(document)['secrets'])[name]);
    const content = file
      ? await readFile(String(file), 'base64')
      : environment && (await project.variable(String(environment)));
    if (typeof content !== 'string') throw new Error(`the secret ${name} has no value`);
    return content;
  }
}

function fullName(image: string): string {
  return `${repositoryName(image)}:${withTag(image).split(':').at(-1)}`;
}
