import { type Engine, ensureDebian } from '@rollcall/engine';
import { type BuiltImage, buildSource, ImageError } from '@rollcall/images';
import { makeContext } from './context.ts';
import { ImageBuilderError } from './errors.ts';
import { type ImageProject, readImageProject } from './image-project.ts';
import { sourceOf } from './source.ts';

/**
 * Builds a project's image as `rollcall/<name>:latest`, unless it is up to date with the working tree.
 * @param directory the project's directory: `Dockerfile`, `package.json`, `rootfs/`
 * @param progress receives a line for each build step and each slow preparation step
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

/** Returns the parent image; undefined for `scratch`. */
export function parentOf({ from }: ImageProject): string | undefined {
  const parent = from.at(-1);
  return parent === 'scratch' ? undefined : parent;
}
