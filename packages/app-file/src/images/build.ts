/** Builds a service's image with Compose, on this machine if possible. */
import { CliError, type Engine, type ImageContent, type LocalImage } from '@rollcall/deploy';
import {
  type Compose,
  type ImageHost,
  ownBaseImages,
  requireBaseImages,
  withLinkedBuilds,
} from '@rollcall/drivers';
import { BuildOutput } from './build-output.ts';

/** A cached build is over before this. */
const QUIET_MS = 3000;

/** The kernel's message for a program of another architecture, and the builder's for a base image of one. */
const WRONG_ARCHITECTURE = /exec format error|no match for platform|does not match the specified platform/i;

export interface Build {
  readonly service: string;
  /** The name that Compose gives to the image. */
  readonly image: string;
  readonly section: Readonly<Record<string, unknown>>;
  /** As the file spells it. Compose rejects a default platform that is spelled differently. */
  readonly platform: string | undefined;
  /** The architecture that the image must have. */
  readonly architecture: string;
}

export interface BuildSite {
  readonly name: string;
  readonly compose: Compose;
  /** The cluster's engine. */
  readonly engine: Engine;
  /** The engine that `docker` uses, unless there is none or it is the cluster's. */
  readonly local: Engine | undefined;
}

export interface BuiltImage extends LocalImage {
  readonly content: ImageContent;
  /** The engine that has the image. */
  readonly builder: Engine;
  /** Removes the build that this one supersedes. */
  cleanUp(): Promise<void>;
}

/** @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT` */
export async function buildImage(build: Build, site: BuildSite, host: ImageHost): Promise<BuiltImage> {
  const { local, engine } = site;
  const builds = await withLinkedBuilds(build, site.compose, site.name);
  const bases = await ownBaseImages(...builds.map(({ section }) => section));
  const compose = bases.length > 0 ? site.compose.withEngineBuilder() : site.compose;
  const buildOn = async (builder: Engine) => {
    for (const each of builds) await requireBaseImages(each, builder, host);
    return await runBuild(builder, build, { ...site, compose }, host);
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
  { service, image, architecture, platform = `linux/${architecture}` }: Build,
  { name, compose }: BuildSite,
  { progress }: ImageHost,
): Promise<BuiltImage> {
  const previous = await builder.imageId(image);
  const output = new BuildOutput(progress);
  const timer = setInterval(() => progress.waiting(`the build of ${service}`), QUIET_MS);
  try {
    const target = { project: name, engine: builder.variables, platform };
    await compose.build(service, target, (line) => output.add(line));
  } finally {
    clearInterval(timer);
    progress.end();
  }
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
  return { ...built, content, builder, cleanUp };
}

/** The classic image store keeps an image whose tag has moved to a new build. One with a digest may have been pulled. */
async function removeIfDangling(engine: Engine, id: string): Promise<void> {
  if ((await engine.imageId(id)) === undefined) return;
  const image = (await engine.images()).find((each) => each.id === id);
  if (image?.names.length === 0 && !image.hasDigest) await engine.removeUnusedImage(id);
}
