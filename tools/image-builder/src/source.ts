import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type ImageSource, sourcesLabel } from '@rollcall/images';
import { contextToCarry, sourcesDigest } from './context.ts';
import { type ImageProject, readImageProject } from './image-project.ts';
import { describingLabels } from './labels.ts';
import { revisionOf } from './revision.ts';

/** Combines a project's tag, labels and revision with a build context. */
export async function sourceOf(project: ImageProject, context: ImageSource['context']): Promise<ImageSource> {
  const { tag, directory } = project;
  return { tag, context, labels: await labelsOf(project), revision: await revisionOf(directory) };
}

export async function labelsOf(project: ImageProject): Promise<Record<string, string>> {
  return { ...describingLabels(project), [sourcesLabel]: await sourcesDigest(project) };
}

/** Returns the sources of all images, as the `rollcall` package contains them. */
export async function sourcesIn(workspace: string): Promise<ImageSource[]> {
  const entries = await readdir(join(workspace, 'images'));
  const images = entries.filter((name) => existsSync(join(workspace, 'images', name, 'Dockerfile')));
  return await Promise.all(
    images.sort().map(async (name) => {
      const project = await readImageProject(join(workspace, 'images', name));
      return await sourceOf(project, await contextToCarry(project));
    }),
  );
}
