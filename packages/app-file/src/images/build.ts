/** Builds a service's image with Compose, on this machine if possible. */
import {
  type BuildRecord,
  CliError,
  type Engine,
  type ImageContent,
  type LocalImage,
} from '@rollcall/deploy';
import {
  type Compose,
  type ImageHost,
  ownBaseImages,
  parseArchitecture,
  requireBaseImages,
  type ServiceBuild,
  withLinkedBuilds,
} from '@rollcall/drivers';
import type { Project } from '../file/project.ts';
import { BuildOutput } from './build-output.ts';
import { withLayerCache } from './layer-cache.ts';

/** A cached build is over before this. */
const QUIET_MS = 3000;

/** The kernel's message for a program of another architecture, and the builder's for a base image of one. */
const WRONG_ARCHITECTURE = /exec format error|no match for platform|does not match the specified platform/i;

export interface Build extends ServiceBuild {
  /** The name that Compose gives to the image. */
  readonly image: string;
}

export interface BuildSite {
  readonly name: string;
  readonly project: Pick<Project, 'compose' | 'files' | 'read' | 'variable'>;
  /** The builds of earlier deploys, the newest first. */
  readonly recorded: readonly BuildRecord[];
  /** Whether to build every image, without a cache. */
  readonly rebuilds: boolean;
  /** A preview is never pushed, because its `image` is production's name. */
  readonly isPreview?: boolean;
  /** The cluster's engine. */
  readonly engine: Engine;
  /** The engine that `docker` uses, unless there is none or it is the cluster's. */
  readonly local: Engine | undefined;
}

export interface BuiltImage extends LocalImage {
  readonly content: ImageContent;
  /** The engine that has the image. */
  readonly builder: Engine;
  readonly steps: BuildOutput['steps'];
  readonly cache: BuildRecord['cache'];
  /** Removes the build that this one supersedes. */
  cleanUp(): Promise<void>;
}

interface Invocation extends BuildSite {
  readonly compose: Compose;
  /** The services whose `build.platforms` Compose has to ignore. */
  readonly singlePlatform: readonly string[];
}

/**
 * @param all the builds of the app
 * @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT`
 */
export async function buildImage(
  build: Build,
  all: readonly Build[],
  site: BuildSite,
  host: ImageHost,
): Promise<BuiltImage> {
  const { local, engine, project } = site;
  const platform = platformOf(build, engine);
  const builds = await withLinkedBuilds(build, project.compose, site.name);
  const bases = await ownBaseImages(...builds.map(({ section }) => section));
  const compose = bases.length > 0 ? project.compose.withEngineBuilder() : project.compose;
  // Compose would build every listed platform, and it also checks the lists of services that it does not build.
  const singlePlatform = [...builds, ...all]
    .filter(({ section }) => section['platforms'])
    .map(({ service }) => service);
  const buildOn = async (builder: Engine) => {
    for (const each of builds)
      await requireBaseImages({ ...each, section: { ...each.section, platforms: [] } }, builder, host);
    return await runBuild(builder, { ...build, platform }, { ...site, compose, singlePlatform }, host);
  };
  if (!local) return await buildOn(engine);
  if ((await local.architecture()) === build.architecture) return await buildOn(local);
  const crossBuildOn = async (builder: Engine) => await requireFittingBase(await buildOn(builder), build);
  // An engine has Rollcall's images only for its own architecture.
  const emulated = bases.length === 0 && (await crossBuildOn(local).catch(ignoreWrongArchitecture));
  if (emulated) return emulated;
  host.progress.print(
    `  building ${build.service} on ${engine.host}, because this machine cannot build it for ${build.architecture}\n`,
  );
  return await crossBuildOn(engine);
}

/** As the file spells it, which may include a variant. */
function platformOf({ service, section, platform, architecture }: Build, engine: Engine): string {
  const listed = [section['platforms'] ?? `linux/${architecture}`].flat().map(String);
  const fitting = platform ?? listed.find((each) => parseArchitecture(each) === architecture);
  if (fitting !== undefined) return fitting;
  throw new CliError(
    'BUILD_FAILED',
    `${service} is built for ${listed.join(', ')}, but ${engine.host} needs ${architecture}`,
    {
      advice: `Add linux/${architecture} to \`build.platforms\`. If the server has emulation, set \`platform\` instead.`,
    },
  );
}

/** BuildKit uses a base image that has only another architecture, and labels the result with the requested one. */
async function requireFittingBase(built: BuiltImage, { service, architecture }: Build): Promise<BuiltImage> {
  const actual = await built.builder.shellArchitecture(built.id);
  if (actual === undefined || actual === architecture) return built;
  throw new CliError(
    'BUILD_FAILED',
    `the base image of ${service} is built for ${actual}, not ${architecture}`,
    {
      advice: `The image in FROM does not match the specified platform. Use one that exists for linux/${architecture}.`,
    },
  );
}

function ignoreWrongArchitecture(error: unknown): undefined {
  if (error instanceof CliError && WRONG_ARCHITECTURE.test(error.advice.join('\n'))) return undefined;
  throw error;
}

async function runBuild(
  builder: Engine,
  { service, image, section, architecture, platform }: Build & { readonly platform: string },
  { name, project, compose, engine, recorded, rebuilds, singlePlatform }: Invocation,
  host: ImageHost,
): Promise<BuiltImage> {
  const { progress } = host;
  const previous = await builder.imageId(image);
  const output = new BuildOutput(progress);
  const sharesCache =
    builder !== engine && !['cache_from', 'cache_to', 'no_cache'].some((key) => section[key]);
  const options = [
    ...(rebuilds ? ['--no-cache'] : []),
    ...(sharesCache ? ['--build-arg', 'BUILDKIT_INLINE_CACHE=1'] : []),
  ];
  const last =
    sharesCache && !rebuilds
      ? recorded.find((each) => each.service === service && !each.isOnServer)
      : undefined;
  const cache = await withLayerCache({ image, last, builder, engine }, host, async (source) => {
    const text = overrideText(service, singlePlatform, source);
    const override = text ? { text, files: project.files.map(({ path }) => path) } : undefined;
    const timer = setInterval(() => progress.waiting(`the build of ${service}`), QUIET_MS);
    try {
      const target = { project: name, engine: builder.variables, platform, options, override };
      await compose.build(service, target, (line) => output.add(line));
    } finally {
      clearInterval(timer);
      progress.end();
    }
  });
  const [built, content] = await Promise.all([builder.finishedImage(image), builder.imageContent(image)]);
  if (!built || !content) {
    throw new CliError(
      'BUILD_FAILED',
      `the build of ${service} left no image "${image}" on ${builder.host}`,
      {
        advice: 'Select a builder that stores its images there, with `docker buildx use default`.',
      },
    );
  }
  if (content.architecture !== architecture) {
    throw new CliError(
      'BUILD_FAILED',
      `${service} was built for ${content.architecture}, not ${architecture}`,
      {
        advice:
          'The image does not match the specified platform. Check `platform`, and `--platform` in FROM.',
      },
    );
  }
  const cleanUp = async () => {
    if (previous !== undefined && previous !== built.id) await removeIfDangling(builder, previous);
  };
  return { ...built, content, builder, steps: output.steps, cache, cleanUp };
}

/** A Compose file with the settings that `docker compose build` has no options for; undefined without any. */
function overrideText(
  service: string,
  singlePlatform: readonly string[],
  cache: string | undefined,
): string | undefined {
  const keys = new Map(singlePlatform.map((each) => [each, ['platforms: !reset []']]));
  if (cache)
    keys.set(service, [
      ...(keys.get(service) ?? []),
      `cache_from: [${JSON.stringify(cache).replaceAll('$', '$$$$')}]`,
    ]);
  const lines = [...keys].map(([each, list]) => `  "${each}": { build: { ${list.join(', ')} } }\n`);
  return lines.length > 0 ? `services:\n${lines.join('')}` : undefined;
}

/** The classic image store keeps an image whose tag has moved to a new build. One with a digest may have been pulled. */
async function removeIfDangling(engine: Engine, id: string): Promise<void> {
  if ((await engine.imageId(id)) === undefined) return;
  const image = (await engine.images()).find((each) => each.id === id);
  if (image?.names.length === 0 && !image.hasDigest) await engine.removeUnusedImage(id);
}
