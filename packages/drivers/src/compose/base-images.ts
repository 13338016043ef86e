/** Finds Rollcall's images in a Dockerfile. If the engine lacked one, the builder would look for it on Docker Hub. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { CliError, type Engine, isOwnRepository, ownName } from '@rollcall/deploy';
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

/** FROM with its options, `COPY --from=` and `RUN --mount=from=`. */
const REFERENCE = /(?:^\s*FROM\s+((?:--\S+\s+)*)|[-,=]from=)([^\s,]+)/gim;
/** Compose doubles the dollar signs of an inline Dockerfile. */
const VARIABLE = /\$+(?:(\w+)|\{(\w+)(?::?([-+])([^{}]*))?\})/g;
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
  const expandInnermost = (word: string) =>
    word.replace(VARIABLE, (_, bare, braced, operator, other = '') => {
      const value = variables.get(bare ?? braced) ?? '';
      return operator === '+' ? value && other : value || other;
    });
  // One pass for each variable, because they can be nested.
  const expand = (word: string) => [...word.matchAll(/\$/g)].reduce(expandInnermost, word);
  const continuation = /^\s*#\s*escape\s*=\s*`/im.test(dockerfile) ? /`\s*\n/g : /\\\s*\n/g;
  const text = dockerfile.replace(/^\s*#.*$|["']/gm, '').replace(continuation, '');
  for (const line of text.split('\n')) {
    const [, declarations = ''] = /^\s*ARG\s(.*)/i.exec(line) ?? [];
    for (const [, name = '', fallback = ''] of declarations.matchAll(/(\w+)(?:=(\S*))?/g)) {
      const value = args[name] ?? expand(fallback);
      if (value) variables.set(name, value);
      if (!value.endsWith('/')) yield { image: value, platforms: [] };
    }
    for (const [, options = '', word = ''] of line.matchAll(REFERENCE)) {
      const image = expand(word);
      yield {
        image,
        platforms: expand(options).match(/(?<=--platform=)\S+/g) ?? [],
        isUsed: !stages.has(image),
      };
    }
    const [, stage] = /^\s*FROM\s.*\sAS\s+(\S+)/i.exec(line) ?? [];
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
