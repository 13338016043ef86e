/** `docker compose up` pulls or builds any image that is missing, and looks it up even in a dry run. */
import { CliError, type Engine, isOwnRepository } from '@rollcall/deploy';
import type { ImageHost } from '../images/obtain.ts';
import { requireImage } from '../images/require-image.ts';
import { parseArchitecture } from './architecture.ts';
import { ownBaseImages, requireBaseImages } from './base-images.ts';
import type { ProjectDefinition } from './definition.ts';
import { withLinkedBuilds } from './linked-builds.ts';
import type { Compose } from './program.ts';

const PULLS_IF_MISSING = ['missing', 'if_not_present'];

/**
 * Ensures that Compose takes Rollcall's images from the engine.
 *
 * @returns the Compose to use for the project
 * @throws CliError `COMPOSE_UNFIT`, `BUILD_FAILED`, `IMAGE_ABSENT`
 */
export async function requireLocalImages(
  { name, services }: ProjectDefinition,
  compose: Compose,
  engine: Engine,
  host: ImageHost,
): Promise<Compose> {
  let hasOwnBases = false;
  for (const [service, { image, build, platform, pull_policy }] of Object.entries(services)) {
    const isOwn = isOwnRepository(image ?? '');
    if (!isOwn && !build) continue;
    const policy = pull_policy ?? 'missing';
    const reference = image ?? `${name}-${service}`;
    if (!build && (await engine.imageId(reference)) === undefined)
      await requireImage(engine, reference, host);

    const wanted = parseArchitecture(platform ?? process.env['DOCKER_DEFAULT_PLATFORM']);
    const found = await engine.imageContent(reference);
    const isPresent = found !== undefined && (wanted === undefined || wanted === found.architecture);
    const isRebuilt = Boolean(build) && policy === 'build';
    const staysLocal = policy === 'never' || isRebuilt || (isPresent && PULLS_IF_MISSING.includes(policy));
    if (isOwn && !staysLocal) {
      throw new CliError('COMPOSE_UNFIT', `the service "${service}" would pull ${image} from Docker Hub`, {
        advice: 'Rollcall does not publish its images there. Set `pull_policy: never` for the service.',
      });
    }

    if (!build || (isPresent && !isRebuilt)) continue;
    const architecture = wanted ?? (await engine.architecture());
    for (const each of await withLinkedBuilds({ service, section: build, architecture }, compose, name)) {
      await requireBaseImages(each, engine, host);
      hasOwnBases ||= (await ownBaseImages(each.section)).length > 0;
    }
  }
  return hasOwnBases ? compose.withEngineBuilder() : compose;
}
