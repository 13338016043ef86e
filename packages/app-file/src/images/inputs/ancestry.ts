/** Follows a build to the others that contribute to its image. */
import { readFile } from 'node:fs/promises';
import { repositoryName, withTag } from '@rollcall/deploy';
import { baseImages, type ImageHost, type ServiceBuild, withLinkedBuilds } from '@rollcall/drivers';
import { mappingAt } from '../../file/values.ts';
import type { Build, BuildProject } from '../run-build.ts';
import { readInputs } from './build-inputs.ts';

interface Ancestry {
  /** The services whose `image` the build uses, in build order. The builder needs them even if they are unchanged. */
  readonly parents: Build[];
  /** All builds that contribute to the image. */
  readonly parts: ServiceBuild[];
  /** The other base images. */
  readonly images: string[];
}

export async function ancestryOf(
  build: Build,
  all: readonly Build[],
  site: BuildProject,
  seen = new Set<Build>(),
): Promise<Ancestry> {
  seen.add(build);
  const parts: ServiceBuild[] = await withLinkedBuilds(build, site.project.compose, site.name);
  const [parents, images]: [Build[], string[]] = [[], []];
  for (const image of new Set((await Promise.all(parts.map(baseImages))).flat())) {
    const parent = all.find((each) => fullName(each.image) === fullName(image));
    if (!parent && !image.includes('$')) images.push(image);
    if (!parent || seen.has(parent)) continue;
    const further = await ancestryOf(parent, all, site, seen);
    parents.push(...further.parents, parent);
    parts.push(...further.parts);
    images.push(...further.images);
  }
  return { parents, parts, images };
}

export function readAncestryInputs({ parts }: Ancestry, site: BuildProject, host: ImageHost) {
  return readInputs(parts, { ...host, readSecret: (name) => readSecret(name, site) });
}

async function readSecret(name: string, { project, name: cluster }: BuildProject): Promise<string> {
  const { document } = await project.read([], cluster);
  const { file, environment } = mappingAt(mappingAt(mappingAt(document)['secrets'])[name]);
  const content = file
    ? await readFile(String(file), 'base64')
    : environment && (await project.variable(String(environment)));
  if (typeof content !== 'string') throw new Error(`the secret ${name} has no value`);
  return content;
}

function fullName(image: string): string {
  return `${repositoryName(image)}:${withTag(image).split(':').at(-1)}`;
}
