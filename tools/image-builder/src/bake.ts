import { chmod, mkdir, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type ContextFile, isDebian, isOurs } from '@rollcall/images';
import { makeContext } from './context.ts';
import { type ImageProject, readImageProject } from './image-project.ts';
import { revisionOf } from './revision.ts';
import { labelsOf } from './source.ts';

/** The npm names of the CPU architectures in docker-bake.hcl. */
const CPUS = ['x64', 'arm64'];

/** A target of `docker buildx bake`: https://docs.docker.com/build/bake/reference/ */
interface BakeTarget {
  inherits: readonly string[];
  context: string;
  /** Maps the images in the Dockerfile's FROM lines to their sources. */
  contexts: Readonly<Record<string, string>>;
  tags: readonly string[];
  labels: Readonly<Record<string, string>>;
}

interface BakeFile {
  group: { default: { targets: readonly string[] } };
  target: Readonly<Record<string, BakeTarget>>;
}

/**
 * Returns the bake targets. They inherit platforms, attestations and outputs from `_image` in
 * docker-bake.hcl.
 * @param contexts the directory that contains one build context per image name
 */
async function bakeFile(projects: readonly ImageProject[], contexts: string): Promise<BakeFile> {
  const describing = projects.map(async (project): Promise<[string, BakeTarget]> => {
    const name = basename(project.tag);
    const parents = project.from.filter(isOurs).map((from): [string, string] => [from, sourceOf(from)]);
    const target = {
      inherits: ['_image'],
      context: join(contexts, name),
      contexts: Object.fromEntries(parents),
      // biome-ignore-start lint/suspicious/noTemplateCurlyInString: variables of docker-bake.hcl
      tags: [`\${REGISTRY}${project.tag}:${project.package.version}`, `\${REGISTRY}${project.tag}:latest`],
      // biome-ignore-end lint/suspicious/noTemplateCurlyInString: variables of docker-bake.hcl
      labels: await labelsOf(project),
    };
    return [name, target];
  });
  const targets = await Promise.all(describing);
  return {
    group: { default: { targets: targets.map(([name]) => name) } },
    target: Object.fromEntries(targets),
  };
}

/** The Debian base has no project in this workspace, so published builds use the official image. */
function sourceOf(from: string): string {
  if (isDebian(from)) return `docker-image://debian:${from.split(':')[1]}-slim`;
  return `target:${basename(from.replace(/:latest$/, ''))}`;
}

/**
 * Writes what `docker buildx bake` needs into `.rollcall/bake`: a build context for each directory in `images/`, and
 * `images.json`, the targets.
 *
 * @returns the path of `images.json`
 * @throws ImageBuilderError PROJECT_INVALID, PACKAGE_NOT_BUILT
 */
export async function writeBakeFile(workspace: string): Promise<string> {
  const directory = join('.rollcall', 'bake');
  const names = (await readdir(join(workspace, 'images'))).sort();
  const projects = await Promise.all(names.map((name) => readImageProject(join(workspace, 'images', name))));
  await rm(join(workspace, directory), { recursive: true, force: true });
  for (const project of projects) {
    await writeContext(join(workspace, directory, basename(project.tag)), await makeContext(project, CPUS));
  }
  const revision = await revisionOf(workspace);
  const file = await bakeFile(projects, directory);
  for (const target of Object.values(file.target)) target.labels = { ...target.labels, ...revision };
  const path = join(directory, 'images.json');
  await writeFile(join(workspace, path), `${JSON.stringify(file, undefined, 2)}\n`);
  return path;
}

async function writeContext(directory: string, context: ReadonlyMap<string, ContextFile>): Promise<void> {
  for (const [name, { content, mode }] of context) {
    const path = join(directory, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
    await chmod(path, mode);
    // Reset timestamps, as in the archives sent to the engine, so that they do not affect the image.
    await utimes(path, 0, 0);
  }
}
