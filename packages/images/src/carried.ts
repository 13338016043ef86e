import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { entriesOf } from '@rollcall/docker';
import { contextArchive } from './build-image.ts';
import { type BuildOptions, type BuiltImage, buildSource } from './build-source.ts';
import type { Engine } from './engine.ts';
import { ImageError } from './errors.ts';
import type { ContextFile } from './files.ts';
import { findImage } from './find-image.ts';
import { installLocked, programsIn } from './locked-programs.ts';
import { type ImageSource, isDebian, isOurs, parentsOf } from './source.ts';

/** Beside the build contexts, which are archives so that nothing on their way changes a name or a mode. */
const LIST = 'images.json';
const VERSION = 'org.opencontainers.image.version';

/** Where npm's programs would be in a context, it has what they are installed from: they are some 100 MB. */
const LOCK = 'npm/package-lock.json';
const MANIFESTS = ['npm/package.json', LOCK];

/** An image in the list, by its tag. */
type Carried = Readonly<Record<string, Pick<ImageSource, 'labels' | 'revision'>>>;

/** Writes sources into a directory, for a package that carries them. */
export async function writeSources(directory: string, sources: readonly ImageSource[]): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const { tag, context } of sources) await writeFile(archiveIn(directory, tag), contextArchive(context));
  const list: Carried = Object.fromEntries(
    sources.map(({ tag, labels, revision }) => [tag, { labels, revision }]),
  );
  await writeFile(join(directory, LIST), `${JSON.stringify(list, undefined, 2)}\n`);
}

/** The tags of the images that a directory has the sources of; none where there is no such directory. */
export async function carriedImages(directory: string): Promise<string[]> {
  return Object.keys(await readList(directory));
}

/**
 * Makes sure that the engine has an image from a directory of sources, and builds its parents first where it lacks them in
 * the same version.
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
    const isCurrent = present?.labels[VERSION] === source.labels[VERSION];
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

/** The context as the workspace has it, where the programs are installed already. */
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
