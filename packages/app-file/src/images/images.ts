/** Builds the images of an app's services, and brings them to the cluster's engine. */

import { type BuildRecord, type Engine, type FoundContainer, withTag } from '@rollcall/deploy';
import { canRun, otherEngine } from '@rollcall/drivers';
import type { ImageSource } from '../file/app.ts';
import type { BuildSite } from './build.ts';
import { type BuildHost, Builds } from './builds.ts';
import { prepareNamedImage } from './named-image.ts';
import type { PendingImage, PreparedImage } from './pending-image.ts';
import { wantedImages } from './wanted.ts';

export type { PreparedImage };

export interface PreparedImages {
  readonly byService: ReadonlyMap<string, PreparedImage>;
  /** What `deliver` will do, as lines for the plan. Empty if the cluster's engine has all images. */
  readonly transfers: readonly string[];
  /** For the history, once the deploy has succeeded. */
  readonly builds: readonly BuildRecord[];
  /** Ships or pulls the images that the cluster's engine lacks, and removes superseded builds. It is idempotent. */
  deliver(): Promise<void>;
}

interface ImageSite extends Omit<BuildSite, 'local'> {
  /** The existing containers of each service, in the role that the file gives it. */
  readonly containers: ReadonlyMap<string, readonly FoundContainer[]>;
}

export interface ImageSession extends BuildHost {
  readonly signal: AbortSignal;
  /** Connects to the engine that `docker` uses. */
  connect(): Promise<Engine>;
}

/**
 * Builds the images whose inputs have changed. Nothing changes on a remote engine until `deliver` is called, unless it
 * has to do the build.
 *
 * @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT`, `IMAGE_UNFIT`
 */
export async function prepareImages(
  sources: readonly ImageSource[],
  given: ImageSite,
  session: ImageSession,
): Promise<PreparedImages> {
  const { name: cluster, engine, containers } = given;
  const [local, native] = await Promise.all([otherEngine(engine, session), engine.architecture()]);
  const site = { ...given, local };
  const { wanted, all } = wantedImages(sources, cluster, native);
  type Wanted = (typeof wanted)[number];
  /** A service without `build` may name the image that another one builds. */
  const buildFor = ({ service, image }: Wanted) =>
    all.find((each) => each.service === service) ??
    all.find((each) => withTag(each.image) === withTag(image));
  const keyOf = (source: Wanted) => {
    const { build, image, pull, architecture } = buildFor(source) ?? source;
    return JSON.stringify([build ?? [image, pull], architecture]);
  };
  const builds = new Builds(all, site, session);
  const byService = new Map<string, PendingImage>();
  const byInputs = new Map<string, PendingImage>();
  for (const source of wanted.toSorted((a, b) => Number(!a.build) - Number(!b.build))) {
    const { service, platform, architecture } = source;
    if (architecture !== native && !(await canRun(engine, architecture))) {
      session.progress.warn(
        `${service} has \`platform: ${platform}\`, but ${engine.host} runs on ${native}. Remove that key unless the server has emulation.`,
      );
    }
    const [inputs, build] = [keyOf(source), buildFor(source)];
    const peers = wanted.filter((each) => keyOf(each) === inputs);
    const users = new Map(peers.map((each) => [each.service, containers.get(each.service) ?? []]));
    const prepare = () =>
      build ? builds.prepare(build, { users }) : prepareNamedImage({ ...source, users }, site, session);
    const prepared = byInputs.get(inputs) ?? (await prepare());
    byInputs.set(inputs, prepared);
    byService.set(service, prepared);
  }
  const transfers = [...byService.values()]
    .flatMap(({ name, transfer }) => (transfer ? [{ name, ...transfer }] : []))
    .toSorted((a, b) => Number(!a.isPull) - Number(!b.isPull));
  // Different `build` sections can produce the same image.
  const pending = new Map(transfers.map((transfer) => [transfer.name, transfer]));
  const deliver = async () => {
    for (const [name, transfer] of pending) {
      await transfer.run();
      pending.delete(name);
    }
    for (const image of byInputs.values()) await image.cleanUp?.();
  };
  return {
    byService,
    transfers: [...pending.values()].flatMap(({ summary }) => summary ?? []),
    builds: builds.records,
    deliver,
  };
}
