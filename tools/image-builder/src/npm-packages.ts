import { filesInside } from './bundle.ts';
import { directoryOf, type ImageProject, readPackageJson } from './image-project.ts';
import { lockedDirectories } from './locked-packages.ts';
import type { PackageFound } from './spdx.ts';

/**
 * Lists the npm packages in an image and its ancestors, whether bundled into modules and roles or copied as
 * programs.
 * @throws ImageBuilderError PACKAGE_NOT_BUILT
 */
export async function npmPackages(project: ImageProject): Promise<PackageFound[]> {
  const images = [project, ...project.below];
  const modules = images.flatMap((image) => image.modules);
  const files = await Promise.all([
    ...modules.map((name) => filesInside(directoryOf(name, project.directory), ['@rollcall/*'])),
    ...images.flatMap(({ role, directory }) =>
      role === undefined ? [] : [filesInside(directoryOf(role, directory), modules)],
    ),
  ]);
  const programs = await Promise.all(
    images.map(({ directory }) => lockedDirectories(directory, process.arch)),
  );
  const assets = images.flatMap((image) =>
    Object.keys(image.package.assets ?? {}).map((name) => directoryOf(name, image.directory)),
  );
  const directories = new Set([...assets, ...files.flat().map(packageDirectoryOf), ...programs.flat()]);
  const found = await Promise.all([...directories].map(describe));
  return found.sort((a, b) => (a.purl < b.purl ? -1 : 1));
}

/** Finds a file's package by its path, because the nearest package.json may only specify a module type. */
function packageDirectoryOf(file: string): string {
  const directory = /^.*\/(?:node_modules\/(?:@[^/]+\/)?|packages\/)[^/]+(?=\/)/.exec(file)?.[0];
  if (directory !== undefined) return directory;
  throw new Error(`${file} is bundled but does not belong to any package.`);
}

async function describe(directory: string): Promise<PackageFound> {
  const { name, version, license } = await readPackageJson(directory);
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  return { name, version, purl, ...(typeof license === 'string' ? { license } : {}) };
}
