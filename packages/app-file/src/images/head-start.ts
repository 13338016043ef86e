import { isDeepStrictEqual } from 'node:util';
import { repositoryName } from '@rollcall/deploy';
import { type ImageHost, ownBaseImages } from '@rollcall/drivers';
import { LocalCache } from '@rollcall/drivers/internal';
import * as v from 'valibot';
import type { ImageSource } from '../file/app.ts';
import type { BuildProgress } from './build-output.ts';
import { ancestryOf, readAncestryInputs } from './inputs/ancestry.ts';
import { localBases } from './inputs/local-bases.ts';
import { hasBuilt } from './layer-cache.ts';
import {
  type Build,
  type BuildProject,
  type BuildResult,
  hasCustomCache,
  platformOf,
  runBuild,
} from './run-build.ts';
import { imageName, wantedImages } from './wanted.ts';

const lastBuild = v.object({
  server: v.string(),
  service: v.string(),
  architecture: v.string(),
  inputs: v.string(),
});
/** By repository. A deploy takes its entries until it is over, so that another one does not move its tags early. */
const lastBuilds = new LocalCache('builds', lastBuild);

interface Site extends BuildProject {
  /** The address of the cluster's engine. */
  readonly server: string;
  /** With `--rebuild`, no build starts early. */
  readonly rebuilds: boolean;
}

type Host = ImageHost & Required<Pick<ImageHost, 'connect' | 'signal'>>;

interface Started extends Build {
  readonly inputs: string;
  readonly result: Promise<BuildResult>;
  hasSameBases(): Promise<boolean>;
}

/**
 * Runs one build while a deploy connects, takes the lock and reads the server. Only the server knows which builds are
 * needed, so this guesses: the first whose inputs have changed since this machine's last deploy to it.
 */
export class HeadStart {
  readonly #site: Site;
  readonly #host: Host;
  readonly #last = new Map<string, v.InferOutput<typeof lastBuild>>();
  readonly #closed = new AbortController();
  readonly #started: Promise<Started | undefined>;
  /** The build's output, until the deploy waits for it. */
  #withheld: string[] | undefined = [];

  constructor(sources: readonly ImageSource[], site: Site, host: Host) {
    this.#site = site;
    this.#host = host;
    // The deploy meets the same errors later, and reports them.
    this.#started = this.#start(sources).catch(() => undefined);
  }

  /**
   * Call it before each build. It waits for an early build of the same image.
   *
   * @param inputs their digest
   * @returns the outcome of that build, if it had these inputs
   */
  async claim(
    { image }: Build,
    inputs: string | undefined,
  ): Promise<(() => Promise<BuildResult>) | undefined> {
    const started = await this.#started;
    if (started?.image !== image) return undefined;
    for (const text of this.#withheld ?? []) this.#host.progress.print(text);
    this.#withheld = undefined;
    const built = await started.result.catch(() => undefined);
    // Another command may have built the image, or pulled its base, while this one waited for the lock.
    const isCurrent =
      started.inputs === inputs &&
      (await started.hasSameBases()) &&
      (!built || (await built.builder.imageId(image)) === built.id);
    return isCurrent ? () => started.result : undefined;
  }

  /** @param inputs those of the image that the deploy uses; undefined if they are unknown, or the server has built it */
  remember({ image, service, architecture }: Build, inputs: string | undefined): void {
    if (inputs === undefined) this.#last.delete(repositoryName(image));
    else this.#last.set(repositoryName(image), { server: this.#site.server, service, architecture, inputs });
  }

  /** Cancels a build that was not needed, and stores the inputs for the next deploy. */
  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.allSettled([(await this.#started)?.result]);
    for (const [repository, last] of this.#last) await lastBuilds.write(repository, last);
  }

  async #start(sources: readonly ImageSource[]): Promise<Started | undefined> {
    const [site, host] = [this.#site, this.#host];
    for (const source of sources.filter(({ build }) => build)) {
      const repository = repositoryName(imageName(source, site.name));
      const last = await lastBuilds.take(repository);
      if (last?.server === site.server) this.#last.set(repository, last);
    }
    const signal = AbortSignal.any([host.signal, this.#closed.signal]);
    for (const last of site.rebuilds ? [] : [...this.#last.values()]) {
      signal.throwIfAborted();
      const { all } = wantedImages(sources, site.name, last.architecture);
      const build = all.find(({ service }) => service === last.service);
      const platform = build && platformOf(build);
      if (!build || !platform) continue;
      const ancestry = await ancestryOf(build, all, site);
      // These need other images first.
      if (ancestry.parts.length > 1 || (await ownBaseImages(build.section)).length > 0) continue;
      const [inputs, local] = await Promise.all([readAncestryInputs(ancestry, site, host), host.connect()]);
      // An engine that has never built it takes its cache from the server.
      if ('doubt' in inputs || inputs.digest === last.inputs || !(await hasBuilt(local, build.image)))
        continue;
      const compose = site.project.compose.withSignal(signal);
      const bases = await localBases(ancestry.images, local);
      const hasSameBases = async () => isDeepStrictEqual(bases, await localBases(ancestry.images, local));
      const invocation = { ...site, compose, all, platform, sharesCache: !hasCustomCache(build) };
      const result = runBuild(local, build, invocation, this.#progress());
      result.catch(() => undefined);
      return { ...build, inputs: inputs.digest, result, hasSameBases };
    }
    return undefined;
  }

  #progress(): BuildProgress {
    const { progress } = this.#host;
    return {
      print: (text) => (this.#withheld ? this.#withheld.push(text) : progress.print(text)),
      waiting: (what) => this.#withheld ?? progress.waiting(what),
      end: () => this.#withheld ?? progress.end(),
    };
  }
}
