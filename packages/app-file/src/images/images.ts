/** Builds the images of an app's services, and brings them to the cluster's engine. */
import { type Engine, withTag } from '@rollcall/deploy';
import { type Compose, canRun, type ImageHost, otherEngine, parseArchitecture } from '@rollcall/drivers';
import { prepareBuiltImage } from './built-image.ts';
import type { PullPolicy } from './image-route.ts';
import { prepareNamedImage } from './named-image.ts';
import type { PendingImage, PreparedImage } from './pending-image.ts';

export type { PreparedImage };

/** Where the image of a service comes from, as the Compose file specifies it. */
export interface ImageSource {
  readonly service: string;
  readonly image: string | undefined;
  /** The `build` section as Compose has resolved it. Compose interprets it. */
  readonly build: Readonly<Record<string, unknown>> | undefined;
  readonly platform: string | undefined;
  readonly pull: PullPolicy;
}

export interface PreparedImages {
  readonly byService: ReadonlyMap<string, PreparedImage>;
  /** What `deliver` will do, as lines for the plan. Empty if the cluster's engine has all images. */
  readonly transfers: readonly string[];
  /** Ships or pulls the images that the cluster's engine lacks, and removes superseded builds. It is idempotent. */
  deliver(): Promise<void>;
}

export interface ImageSession extends ImageHost {
  readonly signal: AbortSignal;
  /** Connects to the engine that `docker` uses. */
  connect(): Promise<Engine>;
}

/**
 * Builds the images. Nothing changes on a remote engine until `deliver` is called, unless it has to do the build.
 *
 * @param engine the cluster's engine
 * @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT`, `IMAGE_UNFIT`
 */
export async function prepareImages(
  sources: readonly ImageSource[],
  {
    name: cluster,
    compose,
    engine,
  }: { readonly name: string; readonly compose: Compose; readonly engine: Engine },
  session: ImageSession,
): Promise<PreparedImages> {
  const [local, native] = await Promise.all([otherEngine(engine, session), engine.architecture()]);
  const site = { name: cluster, compose, engine, local };
  const byService = new Map<string, PendingImage>();
  const byInputs = new Map<string, PendingImage>();
  /** A service without `build` may name the image that another one builds. */
  const builtByName = new Map<string, PendingImage>();
  const buildsFirst = sources.toSorted((a, b) => Number(!a.build) - Number(!b.build));
  for (const { service, image = `${cluster}-${service}`, build: section, platform, pull } of buildsFirst) {
    const architecture = parseArchitecture(platform) ?? native;
    if (architecture !== native && !(await canRun(engine, architecture))) {
      session.progress.warn(
        `${service} has \`platform: ${platform}\`, but ${engine.host} runs on ${native}. Remove that key unless the server has emulation.`,
      );
    }
    const inputs = JSON.stringify([section ?? [image, pull], architecture]);
    const prepare = async () =>
      section
        ? await prepareBuiltImage({ service, image, section, platform, architecture }, site, session)
        : (builtByName.get(withTag(image)) ??
          (await prepareNamedImage({ image, pull, platform, architecture }, site, session)));
    const prepared = byInputs.get(inputs) ?? (await prepare());
    byInputs.set(inputs, prepared);
    byService.set(service, prepared);
    if (section) builtByName.set(withTag(image), prepared);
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
  return { byService, transfers: [...pending.values()].flatMap(({ summary }) => summary ?? []), deliver };
}
