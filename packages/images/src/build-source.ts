import { statusOf } from '@rollcall/docker';
import { ensureDebian } from './debian.ts';
import { ImageError } from './errors.ts';
import type { Engine } from './find-image.ts';
import { findImage } from './find-image.ts';
import { hashInputs, inputsLabel } from './inputs.ts';
import { buildReproducibly, sourceDateEpoch } from './reproducible.ts';
import { type ImageSource, isDebian, isOurs, parentsOf } from './source.ts';

export interface BuiltImage {
  /** `rollcall/<name>` */
  tag: string;
  id: string;
  /** Bytes, shared layers included. */
  size: number;
  /** False if the engine already had an image built from the same inputs. */
  built: boolean;
}

export interface BuildOptions {
  /** Receives a line for each build step and each slow preparation step. */
  readonly progress: (line: string) => void;
  /** Provides the Debian base image. Default: `ensureDebian`. */
  readonly debian?: typeof ensureDebian;
}

/**
 * Builds a source's image as `rollcall/<name>:latest` unless it is up to date. It always checks the engine,
 * so it notices a removed image or a different engine.
 *
 * @throws ImageError BUILD_FAILED with the failing step's output, PARENT_MISSING, DEBIAN_FAILED
 */
export async function buildSource(
  engine: Engine,
  source: ImageSource,
  options: BuildOptions,
): Promise<BuiltImage> {
  const { tag, context, labels, revision } = source;
  const [parentIds, former] = await Promise.all([
    findParents(engine, source, options),
    findImage(engine, tag),
  ]);
  const inputs = hashInputs(context, parentIds, labels);
  if (former?.labels[inputsLabel] === inputs) return { tag, id: former.id, size: former.size, built: false };

  const request = {
    context,
    dockerfile: 'Dockerfile',
    tags: [`${tag}:latest`] as const,
    labels: { ...labels, ...revision, [inputsLabel]: inputs },
    buildArgs: { SOURCE_DATE_EPOCH: String(sourceDateEpoch) },
    onLine: (line: string) => {
      if (isStep(line)) options.progress(shorten(line));
    },
  };
  const parent = parentsOf(source).at(-1);
  const { id, size } = await buildReproducibly(engine, request, parent === 'scratch' ? undefined : parent);
  if (former && former.id !== id) await removeUnused(engine, former.id);
  return { tag, id, size, built: true };
}

/** Matches the builders' step headings. A step's output appears only in the error of a failed build. */
function isStep(line: string): boolean {
  return /^(=> \[.*\d+\/\d+\]|Step \d|STEP \d)/.test(line);
}

function shorten(step: string): string {
  const line = step.replaceAll(/\s+/g, ' ');
  return line.length > 100 ? `${line.slice(0, 99)}…` : line;
}

/**
 * Returns the IDs of the Rollcall images that the Dockerfile builds on. The engine pulls any others itself.
 */
async function findParents(
  engine: Engine,
  source: ImageSource,
  { progress, debian = ensureDebian }: BuildOptions,
): Promise<string[]> {
  const ours = parentsOf(source).filter(isOurs);
  for (const tag of ours.filter(isDebian)) await debian(engine, { tag, progress });
  return await Promise.all(
    ours.map(async (image) => {
      const found = await findImage(engine, image);
      if (found) return found.id;
      throw new ImageError(
        'PARENT_MISSING',
        `${source.tag} is FROM ${image}, which the engine at ${engine.host} does not have.`,
      );
    }),
  );
}

/** Removes the image that the tag moved away from, unless a container still runs it or somebody gave it another tag. */
async function removeUnused(engine: Engine, id: string): Promise<void> {
  const image = engine.docker.getImage(id);
  try {
    const { RepoTags } = await image.inspect();
    if (!RepoTags?.length) await image.remove();
  } catch (error) {
    const inUseOrGone = [404, 409].includes(statusOf(error) ?? 0);
    if (!inUseOrGone) throw error;
  }
}
