/** Builds the images of an app's services, and brings them to the cluster's engine. */
import type { Engine } from '../../engine/engine.ts';
import type { ImageHost } from '../../images/obtain.ts';
import { requireImage } from '../../images/require-image.ts';
import { CliError } from '../../model/errors.ts';
import type { ImageConfig } from '../../model/image-config.ts';
import { releaseName } from '../../model/release-name.ts';
import type { Compose } from '../compose/program.ts';

/** Where the image of a service comes from, as the Compose file specifies it. */
export interface ImageSource {
  readonly service: string;
  readonly image: string | undefined;
  /** The `build` section as Compose has resolved it. Compose interprets it. */
  readonly build: Readonly<Record<string, unknown>> | undefined;
  readonly platform: string | undefined;
  readonly pull: 'missing' | 'always' | 'never';
}

export interface PreparedImage {
  /** The image's name on the cluster's engine. For a built image, this is its `releaseName`. */
  readonly name: string;
  /** Undefined until an image that has to be pulled is delivered. */
  readonly config: ImageConfig | undefined;
}

export interface PreparedImages {
  readonly byService: ReadonlyMap<string, PreparedImage>;
  /** What `deliver` will do, as lines for the plan. Empty if the cluster's engine has all images. */
  readonly transfers: readonly string[];
  /** Ships or pulls the images that the cluster's engine lacks. It is idempotent. */
  deliver(): Promise<void>;
}

export interface ImageSession extends ImageHost {
  readonly signal: AbortSignal;
  /** Connects to the engine that `docker` uses. */
  connect(): Promise<Engine>;
}

/**
 * Builds the images. Nothing changes on a remote engine until `deliver` is called.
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
  const byService = new Map<string, PreparedImage>();
  const built = new Map<string, string>();
  for (const { service, image = `${cluster}-${service}`, build } of sources) {
    const key = JSON.stringify(build);
    if (build && !built.has(key)) {
      await compose.run(['build', service], cluster, engine.variables);
      const content = await engine.imageContent(image);
      if (!content) throw new CliError('BUILD_FAILED', `Compose did not create the image ${image}`);
      await engine.tagImage(image, releaseName(cluster, content.digest));
      built.set(key, releaseName(cluster, content.digest));
    }
    const name = built.get(key) ?? image;
    byService.set(service, { name, config: (await engine.finishedImage(name))?.config });
  }
  const missing = [...byService.values()].filter(({ config }) => !config).map(({ name }) => name);
  const deliver = async () => {
    for (const name of missing) await requireImage(engine, name, session);
  };
  return { byService, transfers: missing.map((name) => `pull ${name}`), deliver };
}
