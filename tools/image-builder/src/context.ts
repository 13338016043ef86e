import { join } from 'node:path';
import { type ContextFile, readFiles } from '@rollcall/images';
import { bundleModule, bundleRole } from './bundle.ts';
import { directoryOf, type ImageProject } from './image-project.ts';
import { lockedPackages } from './locked-packages.ts';

/**
 * All that a Dockerfile can copy, by path:
 * - `Dockerfile` and `rootfs/`, as they are in the project's directory
 * - `modules/@rollcall/<package>/`, one for each package that the image holds as a module
 * - `role/`, the package that is the image's role
 * - `build/`, as in the project's directory: what only the build needs
 * - `npm/<package>/`, the programs of the packages that `npm/package-lock.json` in the project's directory names
 *
 * @param cpus those that the image is made for, as npm names them
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function makeContext(
  project: ImageProject,
  cpus: readonly string[] = [process.arch],
): Promise<Map<string, ContextFile>> {
  const { directory, modules, role, below } = project;
  const modulesThere = [project, ...below].flatMap((image) => image.modules);
  const parts = await Promise.all([
    under('rootfs', readFiles(join(directory, 'rootfs'))),
    under('build', readFiles(join(directory, 'build'))),
    ...cpus.map((cpu) => under('npm', lockedPackages(directory, cpu))),
    ...modules.map((name) => under(`modules/${name}`, bundleModule(directoryOf(name, directory)))),
    ...(role === undefined ? [] : [under('role', bundleRole(directoryOf(role, directory), modulesThere))]),
  ]);
  return new Map([
    ['Dockerfile', { content: Buffer.from(project.dockerfile), mode: 0o644 }],
    ...parts.flatMap((part) => [...part]),
  ]);
}

/**
 * The same for a package that carries it: with what `npm/` is installed from in its place, as that is some 100 MB.
 *
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function contextToCarry(project: ImageProject): Promise<Map<string, ContextFile>> {
  const manifests = await under('npm', readFiles(join(project.directory, 'npm')));
  return new Map([...(await makeContext(project, [])), ...manifests]);
}

async function under(
  prefix: string,
  files: Promise<Map<string, ContextFile>>,
): Promise<[string, ContextFile][]> {
  return [...(await files)].map(([path, file]) => [`${prefix}/${path}`, file]);
}
