import { type Engine, ensureDebian } from '@rollcall/engine';
import {
  type BuiltImage,
  buildSource,
  type ContextFile,
  ImageError,
  type ImageSource,
} from '@rollcall/images';
import { makeContext } from './context.ts';
import { ImageBuilderError } from './errors.ts';
import { type ImageProject, readImageProject } from './image-project.ts';
import { describingLabels } from './labels.ts';
import { revisionOf } from './revision.ts';

/**
 * Makes sure that the engine has the image of a project as it is in the working tree, tagged `rollcall/<name>:latest`.
 *
 * @param directory the project's directory: `Dockerfile`, `package.json`, `rootfs/`
 * @param progress gets a line for each step of a build and for what takes long before it
 * @throws ImageBuilderError
 * @throws ImageError BUILD_FAILED with the failing step's output
 */
export async function buildImageProject(
  engine: Engine,
  directory: string,
  { progress = () => {} }: { progress?: (line: string) => void } = {},
): Promise<BuiltImage> {
  const project = await readImageProject(directory);
  const source = await sourceOf(project, await makeContext(project));
  return await buildSource(engine, source, { progress, debian: ensureDebian }).catch((error: unknown) => {
    if (!(error instanceof ImageError && error.code === 'PARENT_MISSING')) throw error;
    const { name } = project.package;
    throw new ImageBuilderError(error.code, `${error.message} Run: npx nx build ${name}`, { cause: error });
  });
}

/** What a project's image is built from, with the context that is given. */
export async function sourceOf(
  project: ImageProject,
  context: ReadonlyMap<string, ContextFile>,
): Promise<ImageSource> {
  const { tag, directory } = project;
  return { tag, context, labels: describingLabels(project), revision: await revisionOf(directory) };
}

/** What the image descends from, where that is an image: `scratch` is none. */
export function parentOf({ from }: ImageProject): string | undefined {
  const parent = from.at(-1);
  return parent === 'scratch' ? undefined : parent;
}
