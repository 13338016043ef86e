import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { entriesOf } from '@rollcall/docker';
import { contextArchive } from './build-image.ts';
import { type BuildOptions, type BuiltImage, buildSource } from './build-source.ts';
import { ImageError } from './errors.ts';
import type { ContextFile } from './files.ts';
import type { Engine } from './find-image.ts';
import { findImage } from './find-image.ts';
import { sourcesLabel } from './inputs.ts';
import { installLocked, programsIn } from './locked-programs.ts';
import { type ImageSource, isDebian, isOurs, parentsOf } from './source.ts';

/**
 * The index of the build contexts. They are stored as archives so that packaging cannot alter file names or
 * modes.
 */
const LIST = 'images.json';
const VERSION = 'org.opencontainers.image.version';

/** A bundled context contains the npm lockfile instead of the installed binaries, which take some 100 MB. */
const LOCK = 'npm/package-lock.json';
const MANIFESTS = ['npm/package.json', LOCK];

/** The contents of the index, keyed by image tag. */
type Carried = Readonly<Record<string, Pick<ImageSource, 'labels' | 'revision'>>>;

/** Writes image sources to a directory, to be bundled with a package. */
export async function writeSources(directory: string, sources: readonly ImageSource[]): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const { tag, context } of sources) await writeFile(archiveIn(directory, tag), contextArchive(context));
  const list: Carried = Object.fromEntries(
    sources.map(({ tag, labels, revision }) => [tag, { labels, revision }]),
  );
  await writeFile(join(directory, LIST), `${JSON.stringify(list, undefined, 2)}\n`);
}

/** Returns the tags of the images whose sources are in a directory, or none if it does not exist. */
export async function carriedImages(directory: string): Promise<string[]> {
  return Object.keys(await readList(directory));
}

/**
 * Builds an image from a directory of sources unless it is up to date. Parents that are missing or were
 * built from other sources are built first.
 *
 * @param tag `rollcall/<name>`
 * @throws ImageError
 */
export async function buildCarried(
  engine: Engine,
  directory: string,
  tag: string,
  options: BuildOptions,
): Promise<BuiltImage> {
  const source = await readSource(directory, tag);
  for (const parent of parentsOf(source).filter((image) => isOurs(image) && !isDebian(image))) {
    const present = await findImage(engine, parent);
    const { labels: wanted } = (await readList(directory))[parent] ?? {};
    const isCurrent =
      present?.labels[VERSION] === source.labels[VERSION] &&
      (!wanted || present?.labels[sourcesLabel] === wanted[sourcesLabel]);
    if (!isCurrent) await buildCarried(engine, directory, parent, options);
  }
  return await buildSource(engine, { ...source, context: await withPrograms(source, engine) }, options);
}

async function readList(directory: string): Promise<Carried> {
  const text = await readFile(join(directory, LIST), 'utf8').catch(() => '{}');
  return JSON.parse(text);
}

async function readSource(directory: string, tag: string): Promise<ImageSource> {
  const carried = (await readList(directory))[tag];
  if (!carried)
    throw new ImageError('SOURCE_ABSENT', `${directory} does not contain the build context of ${tag}.`);
  const entries = await entriesOf(Readable.from([await readFile(archiveIn(directory, tag))]));
  const context = new Map(entries.map(({ path, content, mode }) => [path, { content, mode }]));
  return { tag, context, ...carried };
}

function archiveIn(directory: string, tag: string): string {
  return join(directory, `${basename(tag)}.tar`);
}

/** Replaces the npm manifests with the installed binaries, so that the context matches the workspace's. */
async function withPrograms({ context }: ImageSource, engine: Engine): Promise<Map<string, ContextFile>> {
  if (!context.has(LOCK)) return new Map(context);
  const scratch = await mkdtemp(join(tmpdir(), 'rollcall-'));
  try {
    const manifests = [...context].filter(([path]) => MANIFESTS.includes(path));
    const named = new Map(manifests.map(([path, file]) => [basename(path), file]));
    const programs = await programsIn(await installLocked(named, await cpuOf(engine), join(scratch, 'npm')));
    return new Map([
      ...[...context].filter(([path]) => !MANIFESTS.includes(path)),
      ...[...programs].map(([path, file]) => [`npm/${path}`, file] as const),
    ]);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** The engine's architecture, as npm names it. */
async function cpuOf({ docker }: Engine): Promise<string> {
  const { Arch } = await docker.version();
  return Arch === 'amd64' ? 'x64' : Arch;
}
