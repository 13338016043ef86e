import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import {
  type ArchiveEntry,
  archiveOf,
  type Docker,
  entriesOf,
  progressError,
  statusOf,
} from '@rollcall/docker';
import { type BuildRequest, buildImage } from './build-image.ts';
import { clampTimes } from './clamp-times.ts';
import { ImageError } from './errors.ts';
import type { Engine } from './find-image.ts';
import { findImage, type ImageFound } from './find-image.ts';

/** Debian 13's release, 9 August 2025, in seconds since 1970: the latest time of any file in an image. */
export const sourceDateEpoch = Date.UTC(2025, 7, 9) / 1000;

/** The used part of an image's configuration: https://github.com/opencontainers/image-spec/blob/main/config.md */
interface Configuration {
  created: string;
  history: { created: string }[];
  rootfs: { diff_ids: string[] };
}

/** `manifest.json` of `docker save`, and of `docker load`: paths in the archive. */
type Manifest = [{ Config: string; RepoTags: string[]; Layers: string[] }];

/**
 * Like `buildImage`, but normalizes the timestamps in the image's own layers and its configuration, so that
 * the same steps produce the same image ID. BuildKit can do that only for images that it exports.
 *
 * With Podman or Docker's containerd image store, the image is left as built.
 *
 * @param parent the parent image, whose layers are not changed
 * @throws ImageError BUILD_FAILED
 */
export async function buildReproducibly(
  engine: Engine,
  request: BuildRequest,
  parent: string | undefined,
): Promise<ImageFound> {
  const { docker } = engine;
  const built = await buildImage(engine, request);
  if (!(await hasClassicStore(docker))) return built;
  const below = parent === undefined ? [] : await layersOf(docker, parent);
  const saved = await entriesOf(await docker.getImage(built.id).get());
  const loading = await docker.loadImage(withFixedTimes(saved, new Set(below), request.tags.map(withTag)));
  const problem = await progressError(docker, loading);
  const fixed = await findImage(engine, request.tags[0]);
  if (problem !== undefined || fixed === undefined || fixed.id === built.id) {
    const why = problem ?? 'the engine reports success but does not have it';
    throw new ImageError(
      'BUILD_FAILED',
      `${request.tags[0]} was built, but its timestamps could not be normalized: ${why}`,
    );
  }
  // Ignore a conflict: a container may have been created from the image in the meantime.
  await docker
    .getImage(built.id)
    .remove()
    .catch((error: Error) => {
      if (statusOf(error) !== 409) throw error;
    });
  return fixed;
}

/**
 * Whether the engine has Docker's classic image store, which can load an image without the layers that it already has.
 */
async function hasClassicStore(docker: Docker): Promise<boolean> {
  const { Driver } = await docker.info();
  return ['overlay2', 'fuse-overlayfs', 'btrfs', 'zfs', 'vfs'].includes(Driver);
}

async function layersOf(docker: Docker, image: string): Promise<string[]> {
  return (await docker.getImage(image).inspect()).RootFS.Layers ?? [];
}

/**
 * Makes the archive for `docker load`.
 *
 * @param saved the archive from `docker save`
 * @param below digests of the parent's layers, which the engine has and does not need again
 */
function withFixedTimes(
  saved: readonly ArchiveEntry[],
  below: ReadonlySet<string>,
  tags: string[],
): Readable {
  const byPath = new Map(saved.map((entry) => [entry.path, entry]));
  const contentOf = (path: string): Buffer => {
    const link = byPath.get(path)?.target;
    const entry = byPath.get(link === undefined ? path : posix.join(posix.dirname(path), link));
    if (entry?.type === 'file') return entry.content;
    throw new ImageError('BUILD_FAILED', `The engine saved an image without ${path}`);
  };
  const [manifest] = JSON.parse(String(contentOf('manifest.json'))) as Manifest;
  const configuration: Configuration = JSON.parse(String(contentOf(manifest.Config)));
  const files: Record<string, string | Buffer> = {};
  const layers = configuration.rootfs.diff_ids.map((digest, index) => {
    if (below.has(digest)) return digest;
    const layer = contentOf(manifest.Layers[index] ?? '');
    clampTimes(layer, sourceDateEpoch);
    const fixed = `sha256:${sha256(layer)}`;
    files[pathOf(fixed)] = layer;
    return fixed;
  });
  const fixed = JSON.stringify({
    ...configuration,
    created: earliest(configuration.created),
    history: configuration.history.map((step) => ({ ...step, created: earliest(step.created) })),
    rootfs: { ...configuration.rootfs, diff_ids: layers },
  });
  const config = `${sha256(fixed)}.json`;
  const loaded: Manifest = [{ Config: config, RepoTags: tags, Layers: layers.map(pathOf) }];
  return archiveOf({ ...files, [config]: fixed, 'manifest.json': JSON.stringify(loaded) });
}

function earliest(time: string): string {
  return new Date(Math.min(Date.parse(time) || 0, sourceDateEpoch * 1000)).toISOString();
}

function pathOf(digest: string): string {
  return `${digest.replace('sha256:', '')}/layer.tar`;
}

/** Loading needs a tag, unlike building. */
function withTag(name: string): string {
  return /:[^/]+$/.test(name) ? name : `${name}:latest`;
}

function sha256(content: Buffer | string): string {
  return createHash('sha256').update(content).digest('hex');
}
