import { join } from 'node:path';
import { type ContextFile, readFiles } from '@rollcall/images';
import { bundleModule, bundleRole } from './bundle.ts';
import { directoryOf, type ImageProject } from './image-project.ts';
import { lockedPackages } from './locked-packages.ts';

/**
 * Returns an image's build context, keyed by path:
 *
 * - `Dockerfile` and `rootfs/`: copied from the project
 * - `modules/@rollcall/<package>/`: each package that the image contains as a module
 * - `role/`: the package that implements the image's role
 * - `build/`: the project's build-only files
 * - `npm/<package>/`: the programs of the packages in the project's `npm/package-lock.json`
 *
 * @param cpus the target architectures, in npm's spelling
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
 * Returns the build context to include in the `rollcall` package. Its `npm/` contains only the manifests,
 * because the installed programs take about 100 MB.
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
