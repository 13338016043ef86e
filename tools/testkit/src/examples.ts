import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { buildImage } from '@rollcall/engine';
import { engineForTests } from './engine.ts';
import type { Stage } from './stage.ts';

/** Maps a repository such as `node` to a local replacement image, because tests have no registry access. */
type Substitutes = Readonly<Record<string, string>>;

/** Copies `examples/NAME` to a temporary directory, with its registry images substituted. @returns the directory */
export async function copyExample(
  stage: Stage,
  name: string,
  substitutes: Substitutes = {},
): Promise<string> {
  const directory = await stage.directory();
  await cp(new URL(`../../../examples/${name}`, import.meta.url), directory, { recursive: true });
  await substituteImages(directory, substitutes);
  return directory;
}

/** Replaces registry images in the Dockerfiles and Compose files below a directory. */
export async function substituteImages(directory: string, substitutes: Substitutes): Promise<void> {
  for (const file of await readdir(directory, { recursive: true })) {
    if (!/(Dockerfile|compose\.ya?ml)$/.test(file)) continue;
    const text = await readFile(join(directory, file), 'utf8');
    const substituted = text.replaceAll(
      /(?<=^FROM |^ +image: )([\w./-]+):[\w.-]+/gm,
      (reference, repository) => substitutes[repository] ?? reference,
    );
    await writeFile(join(directory, file), substituted);
  }
}

/** Builds `examples/NAME`. The stage removes the image, and its wrapped version. @returns the image's name */
export async function buildExample(
  stage: Stage,
  name: string,
  substitutes: Substitutes = {},
): Promise<string> {
  const directory = await copyExample(stage, name, substitutes);
  const context = new Map<string, { content: Buffer }>();
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) context.set(relative(directory, path), { content: await readFile(path) });
  }
  const image = `${stage.id}-${name}-example`;
  stage.ownImage(image);
  stage.ownImage(`${image}:node`);
  await buildImage(await engineForTests(), {
    context,
    dockerfile: 'Dockerfile',
    tags: [image],
    labels: stage.labels,
    onLine: () => {},
  });
  return image;
}
