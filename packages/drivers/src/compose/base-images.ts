/** Finds Rollcall's images in a Dockerfile. If the engine lacked one, the builder would look for it on Docker Hub. */

import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { CliError, type Engine, isOwnRepository, ownName } from '@rollcall/deploy';
import { expandWord, instructionsOf } from '@rollcall/images/internal';
import * as v from 'valibot';
import { type ImageHost, ownBaseImage } from '../images/obtain.ts';
import { parseArchitecture } from './architecture.ts';

const strings = v.fallback(v.record(v.string(), v.nullable(v.string())), {});
const buildSection = v.object({
  context: v.fallback(v.string(), '.'),
  dockerfile: v.fallback(v.string(), 'Dockerfile'),
  dockerfile_inline: v.fallback(v.optional(v.string()), undefined),
  args: strings,
  additional_contexts: strings,
  platforms: v.fallback(v.array(v.string()), []),
});

/** In `COPY --from=` and `RUN --mount=from=`. */
const FROM_FLAG = /(?<=[-,=]from=)[^\s,]+/gi;
/** An engine rejects the lookup of any other name. A number refers to a stage. */
const IMAGE_NAME =
  /^(?!\d+$)(?:[a-z\d.-]+:\d+\/)?[a-z\d]+(?:(?:[./]|__?|-+)[a-z\d]+)*(?::\w[\w.-]*)?(?:@sha256:[a-f\d]{64})?$/;

type Section = Readonly<Record<string, unknown>>;

export interface ServiceBuild {
  readonly service: string;
  readonly section: Section;
  /** The architecture that the image must have. */
  readonly architecture: string;
  /** The service's `platform`. */
  readonly platform?: string | undefined;
}

interface Reference {
  readonly image: string;
  /** The platforms that the build requests it for, apart from the service's. */
  readonly platforms: readonly string[];
  /** Set unless this is the name of a stage, or only the value of an argument. */
  readonly isUsed?: boolean;
}

/** @param builds `build` sections as Compose has resolved them */
export async function ownBaseImages(...builds: Section[]): Promise<string[]> {
  const references = await Promise.all(builds.map(ownReferences));
  return [...new Set(references.flat().map(({ image }) => image))];
}

/** The images that a build uses. A name that cannot be worked out contains a `$`. */
export async function baseImages({
  section,
  architecture,
}: Pick<ServiceBuild, 'section' | 'architecture'>): Promise<string[]> {
  const references = await allReferences(section, { TARGETOS: 'linux', TARGETARCH: architecture });
  const names = references.filter(({ isUsed }) => isUsed).map(({ image }) => image);
  return [...new Set(names)].filter((name) => IMAGE_NAME.test(name) || name.includes('$'));
}

async function ownReferences(build: Section): Promise<Reference[]> {
  return (await allReferences(build))
    .map((each) => ({
      ...each,
      image: each.image.replace(/^(?:localhost|(?:index\.)?docker\.io)\/|:latest$/g, ''),
    }))
    .filter(({ image }) => isOwnRepository(image) && image.split('/').length <= 2);
}

async function allReferences(build: Section, predefined: Record<string, string> = {}): Promise<Reference[]> {
  const section = v.parse(buildSection, build);
  const { context, dockerfile, dockerfile_inline: inline, args, platforms } = section;
  // The context may be a URL, and Compose reports a missing Dockerfile itself.
  const text = inline ?? (await readFile(resolve(context, dockerfile), 'utf8').catch(() => ''));
  const contexts = Object.values(section.additional_contexts).map(
    (source) => /^docker-image:\/\/(.*)/.exec(source ?? '')?.[1],
  );
  const given = [...Object.values(args), ...contexts]
    .filter((value) => !value?.endsWith('/'))
    .map((image) => ({ image: image ?? '', platforms: [], isUsed: contexts.includes(image ?? '') }));
  return [...referencesIn(text, args, predefined), ...given].map((each) => ({
    ...each,
    platforms: [...platforms, ...each.platforms],
  }));
}

/** Returns everything that may be an image. That includes the value of each ARG, however it is used. */
function* referencesIn(
  dockerfile: string,
  args: v.InferOutput<typeof strings>,
  predefined: Record<string, string>,
): Generator<Reference> {
  const variables = new Map(Object.entries(predefined));
  const stages = new Set(['scratch']);
  const expand = (word: string) => expandWord(word, variables);
  for (const { keyword, flags, words } of instructionsOf(dockerfile)) {
    for (const declaration of keyword === 'ARG' ? words : []) {
      const [name = '', ...fallback] = declaration.split('=');
      const value = args[name] ?? expand(fallback.join('='));
      if (value) variables.set(name, value);
      if (!value.endsWith('/')) yield { image: value, platforms: [] };
    }
    const options = expand(flags.join(' '));
    const platforms = options.match(/(?<=--platform=)\S+/g) ?? [];
    const [parent, , stage] = keyword === 'FROM' ? words : [];
    for (const image of parent ? [expand(parent)] : (options.match(FROM_FLAG) ?? []))
      yield { image, platforms, isUsed: !stages.has(image) };
    if (stage) stages.add(stage.toLowerCase());
  }
}

/**
 * Ensures that the builder takes the images from its engine.
 *
 * @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT`
 */
export async function requireBaseImages(
  { service, section, architecture }: ServiceBuild,
  builder: Engine,
  host: ImageHost,
): Promise<void> {
  for (const { image: base, platforms } of await ownReferences(section)) {
    const rejection = (advice: string) =>
      new CliError('BUILD_FAILED', `the build of ${service} would pull ${base} from Docker Hub`, {
        advice: ['Rollcall does not publish its images there.', advice],
      });
    if (section['pull']) throw rejection('Remove `pull` from the `build` section.');
    if (ownName(base) !== undefined) await ownBaseImage(builder, base, host);
    else if (/\$|[/:]$/.test(base) || (await builder.imageId(base)) === undefined)
      throw rejection('Write the name without a tag, a digest or a variable.');
    const present = (await builder.imageContent(base))?.architecture;
    const other = [architecture, ...platforms.map(parseArchitecture)].find(
      (each) => each && each !== present,
    );
    if (other) throw rejection(`${builder.host} has it for ${present}, not ${other}. Remove that platform.`);
  }
}
