import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ContextFile, hashInputs, readFiles } from '@rollcall/images';
import { bundleModule, bundleRole } from './bundle.ts';
import { directoryOf, type ImageProject } from './image-project.ts';
import { describingLabels } from './labels.ts';
import { lockedPackages } from './locked-packages.ts';

type Files = Map<string, ContextFile>;

/** The directories of a context that become /opt/rollcall/role. */
const ROLE_DIRECTORIES = ['role', 'rootfs/opt/rollcall/role'];

/** A project's files are read once, so that its context and its digest agree. */
const snapshots = new WeakMap<ImageProject, Promise<Files>>();

/**
 * Returns an image's build context, keyed by path:
 *
 * - `Dockerfile` and `rootfs/`: copied from the project
 * - `modules/@rollcall/<package>/`: each package that the image contains as a module
 * - `role/`: the package that implements the image's role, and `sources.json`, which identifies a running node's build
 * - `assets/<package>/`: the files that package.json lists under `assets`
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
  const programs = await Promise.all(cpus.map((cpu) => under('npm', lockedPackages(project.directory, cpu))));
  const carried = [...(await contextToCarry(project))].filter(([path]) => !path.startsWith('npm/'));
  return new Map([...carried, ...programs.flat()]);
}

/**
 * Returns the build context to include in the `rollcall` package. Its `npm/` contains only the manifests,
 * because the installed programs take about 100 MB.
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function contextToCarry(project: ImageProject): Promise<Map<string, ContextFile>> {
  const files = new Map(await sourceFiles(project));
  const role = ROLE_DIRECTORIES.find((directory) => files.has(`${directory}/index.js`));
  if (role === undefined) return files;
  // Unlike a label, a file follows the runtime into the images that copy it.
  const stamp = {
    image: project.tag,
    version: project.package.version,
    sources: await sourcesDigest(project),
  };
  return files.set(`${role}/sources.json`, {
    content: Buffer.from(`${JSON.stringify(stamp)}\n`),
    mode: 0o644,
  });
}

/**
 * Hashes the sources of an image and its ancestors. The result does not depend on the machine, its architecture or
 * an engine, so it does not cover the versions of Debian's packages.
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function sourcesDigest(project: ImageProject): Promise<string> {
  const [files, ancestors] = await Promise.all([
    sourceFiles(project),
    Promise.all(project.below.map(sourcesDigest)),
  ]);
  return hashInputs(files, ancestors, describingLabels(project));
}

function sourceFiles(project: ImageProject): Promise<Files> {
  const files = snapshots.get(project) ?? readSourceFiles(project);
  snapshots.set(project, files);
  return files;
}

async function readSourceFiles(project: ImageProject): Promise<Files> {
  const { directory, modules, role, below } = project;
  const modulesThere = [project, ...below].flatMap((image) => image.modules);
  const parts = await Promise.all([
    ...['rootfs', 'build', 'npm'].map((name) => under(name, readFiles(join(directory, name)))),
    readAssets(project),
    ...modules.map((name) => under(`modules/${name}`, bundleModule(directoryOf(name, directory)))),
    ...(role === undefined ? [] : [under('role', bundleRole(directoryOf(role, directory), modulesThere))]),
  ]);
  return new Map([
    ['Dockerfile', { content: Buffer.from(project.dockerfile), mode: 0o644 }],
    ...parts.flat(),
  ]);
}

async function readAssets({
  package: { assets = {} },
  directory,
}: ImageProject): Promise<[string, ContextFile][]> {
  const read = async (name: string, path: string): Promise<[string, ContextFile]> => [
    `assets/${name}/${path}`,
    { content: await readFile(join(directoryOf(name, directory), path)), mode: 0o644 },
  ];
  return await Promise.all(
    Object.entries(assets).flatMap(([name, paths]) => paths.map((path) => read(name, path))),
  );
}

async function under(
  prefix: string,
  files: Promise<Map<string, ContextFile>>,
): Promise<[string, ContextFile][]> {
  return [...(await files)].map(([path, file]) => [`${prefix}/${path}`, file]);
}
