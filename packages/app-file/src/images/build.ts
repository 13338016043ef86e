/** Builds a service's image with Compose, on this machine if possible. */

import { type BuildRecord, CliError, type Engine } from '@rollcall/deploy';
import { type ImageHost, ownBaseImages, requireBaseImages, withLinkedBuilds } from '@rollcall/drivers';
import { withLayerCache } from './layer-cache.ts';
import {
  type Build,
  type BuildProject,
  type BuildResult,
  hasCustomCache,
  platformOf,
  runBuild,
} from './run-build.ts';

/** The kernel's message for a program of another architecture, and the builder's for a base image of one. */
const WRONG_ARCHITECTURE = /exec format error|no match for platform|does not match the specified platform/i;

export interface BuildSite extends BuildProject {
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

export interface BuiltImage extends BuildResult {
  readonly cache: BuildRecord['cache'];
}

/**
 * @param all the builds of the app
 * @param early returns or throws the outcome of the same build on `local`, which has already run
 * @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT`
 */
export async function buildImage(
  build: Build,
  all: readonly Build[],
  site: BuildSite,
  host: ImageHost,
  early?: () => Promise<BuildResult>,
): Promise<BuiltImage> {
  const { local, engine, project, recorded, rebuilds } = site;
  const platform = requirePlatform(build, engine);
  const builds = await withLinkedBuilds(build, project.compose, site.name);
  const bases = await ownBaseImages(...builds.map(({ section }) => section));
  const compose = bases.length > 0 ? project.compose.withEngineBuilder() : project.compose;
  const buildOn = async (builder: Engine) => {
    for (const each of builds)
      await requireBaseImages({ ...each, section: { ...each.section, platforms: [] } }, builder, host);
    const sharesCache = builder !== engine && !hasCustomCache(build);
    const last =
      sharesCache && !rebuilds
        ? recorded.find((each) => each.service === build.service && !each.isOnServer)
        : undefined;
    if (early && builder === local) return { ...(await early()), cache: last?.cache };
    const invocation = { ...site, compose, all: [...builds, ...all], platform, sharesCache };
    return await withLayerCache({ image: build.image, last, builder, engine }, host, (cacheFrom) =>
      runBuild(builder, build, { ...invocation, cacheFrom }, host.progress),
    );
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

function requirePlatform(build: Build, engine: Engine): string {
  const { service, section, architecture } = build;
  const fitting = platformOf(build);
  if (fitting !== undefined) return fitting;
  throw new CliError(
    'BUILD_FAILED',
    `${service} is built for ${[section['platforms']].flat().join(', ')}, but ${engine.host} needs ${architecture}`,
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
