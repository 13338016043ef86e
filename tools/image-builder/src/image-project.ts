import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { imagesNamedByFrom, isDebian, isOurs } from '@rollcall/images';
import { ImageBuilderError } from './errors.ts';

/** A directory with a Dockerfile and a package.json that define an image. */
export interface ImageProject {
  /** An absolute path. */
  directory: string;
  /** `rollcall/<name>`, without `:latest`. */
  tag: string;
  package: PackageJson;
  dockerfile: string;
  /** The images that the Dockerfile's FROM lines name; the last is the one that this image descends from. */
  from: readonly string[];
  /** Packages that this image holds as modules. */
  modules: readonly string[];
  /** The package that is this image's role. */
  role: string | undefined;
  /** Every image project that this one descends from. */
  below: readonly ImageProject[];
}

export interface PackageJson {
  name: string;
  version: string;
  description: string;
  license: string;
  dependencies?: Record<string, string>;
  /** The files of dependencies that an image contains as they are, by package. */
  assets?: Record<string, string[]>;
}

/** @throws ImageBuilderError PROJECT_INVALID if package.json is invalid or inconsistent with the Dockerfile */
export async function readImageProject(directory: string): Promise<ImageProject> {
  const manifest = await readPackageJson(directory);
  const dockerfile = await readFile(join(directory, 'Dockerfile'), 'utf8');
  const uses = sortDependencies(manifest);
  const parents = await Promise.all(
    uses.images.map((image) => readImageProject(directoryOf(image, directory))),
  );
  const below = parents.flatMap((parent) => [parent, ...parent.below]);
  const from = imagesNamedByFrom(dockerfile);
  for (const image of from) checkOrder(image, below, manifest);
  return {
    directory,
    tag: tagOf(manifest),
    package: manifest,
    dockerfile,
    from,
    modules: uses.modules,
    role: uses.role,
    below,
  };
}

/** Resolves the directory of a dependency of the package in `directory`. */
export function directoryOf(name: string, directory: string): string {
  return dirname(createRequire(join(directory, 'package.json')).resolve(`${name}/package.json`));
}

export async function readPackageJson(directory: string): Promise<PackageJson> {
  return JSON.parse(await readFile(join(directory, 'package.json'), 'utf8'));
}

function tagOf({ name }: PackageJson): string {
  const image = /^@rollcall\/(.+)-image$/.exec(name)?.[1];
  if (image !== undefined) return `rollcall/${image}`;
  throw new ImageBuilderError(
    'PROJECT_INVALID',
    `${name} is not a valid name for an image package. Use @rollcall/<name>-image to build the image rollcall/<name>.`,
  );
}

/** Classifies an image's dependencies by the suffixes of their names. */
function sortDependencies({ name, dependencies = {} }: PackageJson): {
  images: string[];
  modules: string[];
  role: string | undefined;
} {
  const ours = Object.keys(dependencies).filter((dependency) => dependency.startsWith('@rollcall/'));
  const images = ours.filter((dependency) => dependency.endsWith('-image'));
  const [role, ...more] = ours.filter((dependency) => /-handler$|\/monitor$/.test(dependency));
  if (more.length > 0) {
    throw new ImageBuilderError(
      'PROJECT_INVALID',
      `${name} depends on ${role} and ${more.join(', ')}, but an image has one role. Keep one of them.`,
    );
  }
  return {
    images,
    role,
    modules: ours.filter((dependency) => dependency !== role && !images.includes(dependency)),
  };
}

/** Nx derives the build order from package.json, so it must cover every Rollcall image in a FROM line. */
function checkOrder(image: string, below: readonly ImageProject[], { name }: PackageJson): void {
  if (!isOurs(image) || isDebian(image)) return;
  if (below.some(({ tag }) => tag === withoutLatest(image))) return;
  throw new ImageBuilderError(
    'PROJECT_INVALID',
    `The Dockerfile of ${name} uses FROM ${image}, but nothing ensures that this image is built first. ` +
      `Add @rollcall/${basename(withoutLatest(image))}-image to the dependencies in its package.json.`,
  );
}

function withoutLatest(image: string): string {
  return image.replace(/:latest$/, '');
}
