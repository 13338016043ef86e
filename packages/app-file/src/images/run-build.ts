/** Runs one `docker compose build`, and checks its image. */
import { CliError, type Engine, type ImageContent, type LocalImage } from '@rollcall/deploy';
import { type Compose, parseArchitecture, type ServiceBuild } from '@rollcall/drivers';
import type { Project } from '../file/project.ts';
import { BuildOutput, type BuildProgress } from './build-output.ts';

/** A cached build is over before this. */
const QUIET_MS = 3000;

/** The containerd store may collect the previous image's layers as its tag moves: https://github.com/moby/buildkit/issues/6521 */
const LOST_SNAPSHOT = /failed to prepare extraction snapshot .* parent snapshot \S+ does not exist/;

export interface Build extends ServiceBuild {
  /** The name that Compose gives to the image. */
  readonly image: string;
}

export interface BuildProject {
  readonly name: string;
  readonly project: Pick<Project, 'compose' | 'files' | 'read' | 'variable'>;
}

export interface BuildResult extends LocalImage {
  readonly content: ImageContent;
  /** The engine that has the image. */
  readonly builder: Engine;
  readonly steps: BuildOutput['steps'];
  /** Removes the build that this one supersedes. */
  cleanUp(): Promise<void>;
}

interface Invocation extends BuildProject {
  readonly compose: Compose;
  /** The app's builds, and those that this one is linked to. */
  readonly all: readonly ServiceBuild[];
  readonly platform: string;
  readonly rebuilds?: boolean;
  /** Whether the image can serve other machines as a cache. */
  readonly sharesCache: boolean;
  readonly cacheFrom?: string | undefined;
}

/** As the file spells it, which may include a variant; undefined if `build.platforms` lacks the architecture. */
export function platformOf({ section, platform, architecture }: Build): string | undefined {
  const listed = [section['platforms'] ?? `linux/${architecture}`].flat().map(String);
  return platform ?? listed.find((each) => parseArchitecture(each) === architecture);
}

export function hasCustomCache({ section }: Build): boolean {
  return ['cache_from', 'cache_to', 'no_cache'].some((key) => section[key]);
}

/** @throws CliError `BUILD_FAILED` */
export async function runBuild(
  builder: Engine,
  { service, image, architecture }: Build,
  { name, project, compose, all, platform, rebuilds, sharesCache, cacheFrom }: Invocation,
  progress: BuildProgress,
): Promise<BuildResult> {
  const previous = await builder.imageId(image);
  const output = new BuildOutput(progress);
  const options = [
    ...(rebuilds ? ['--no-cache'] : []),
    ...(sharesCache ? ['--build-arg', 'BUILDKIT_INLINE_CACHE=1'] : []),
  ];
  // Compose would build every listed platform, and it also checks the lists of services that it does not build.
  const singlePlatform = all.filter(({ section }) => section['platforms']).map((each) => each.service);
  const text = overrideText(service, singlePlatform, cacheFrom);
  const override = text ? { text, files: project.files.map(({ path }) => path) } : undefined;
  const timer = setInterval(() => progress.waiting(`the build of ${service}`), QUIET_MS);
  try {
    const target = { project: name, engine: builder.variables, platform, options, override };
    const build = () => compose.build(service, target, (line) => output.add(line));
    await build().catch((error: unknown) => {
      if (!(error instanceof CliError && LOST_SNAPSHOT.test(error.advice.join('\n')))) throw error;
      progress.print(
        `  building ${service} again, because Docker has deleted a layer that it was unpacking\n`,
      );
      return build();
    });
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
  return { ...built, content, builder, steps: output.steps, cleanUp };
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
