/** Prepares an image that the file names, but does not build. */
import {
  CliError,
  type Engine,
  type ImageContent,
  namesRegistry,
  ownName,
  repositoryName,
} from '@rollcall/deploy';
import { canRun, type ImageHost, isLocalName, requireImage, shipImage, tryPull } from '@rollcall/drivers';
import type { PullPolicy } from '../file/app.ts';
import type { BuildSite } from './build.ts';
import { chooseRoute } from './image-route.ts';
import type { PendingImage } from './pending-image.ts';
import { findPrunedImage, type ImageUsers } from './pruned-image.ts';

export interface NamedImage extends ImageUsers {
  readonly image: string;
  readonly pull: PullPolicy;
  readonly platform: string | undefined;
  /** The architecture that the image must have. */
  readonly architecture: string;
}

type Engines = Pick<BuildSite, 'engine' | 'local'>;

/** @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT` */
export async function prepareNamedImage(
  wanted: NamedImage,
  engines: Engines,
  host: ImageHost,
): Promise<PendingImage> {
  const { image: name, architecture } = wanted;
  const { engine } = engines;
  // Only a pull gives an image a name with a digest, so such an image is never shipped.
  const from = name.includes('@') ? engine : (engines.local ?? engine);
  if (ownName(name) !== undefined) return await prepareOwnImage(name, engine, host);
  const [named, local, onServer, onLocal] = await Promise.all([
    engine.imageContent(name),
    from.imageContent(name),
    engine.finishedImage(name),
    from.finishedImage(name),
  ]);
  // A name with a digest cannot be restored, and a pull gives it the same image.
  const pruned = named || name.includes('@') ? undefined : await findPrunedImage(name, wanted, engine);
  const stored = named ?? pruned?.content;
  // A rejected pull leaves its image on the server, where it must not hide a corrected one.
  const present = (await isUnfit(stored, wanted, engine)) ? undefined : stored;
  const pull = isLocalName(name) ? 'never' : wanted.pull;
  // The check may contact the registry, so it is skipped where it cannot change the route.
  const isRelevant = local !== undefined && (local.digest !== present?.digest || pull === 'always');
  const origin = isRelevant ? await from.imageOrigin(name, architecture) : undefined;
  const mayBeStranger = !namesRegistry(name) && repositoryName(name).includes('/');
  const route = chooseRoute({ pull, architecture, present, local, origin, mayBeStranger });
  if (origin === 'unknown' && (route === 'keep' || route === 'ship')) {
    host.progress.warn(
      `${name} is not pulled or replaced, because its registry did not confirm the local image.`,
    );
  }
  const ship = () => shipImage({ from, to: engine, id: onLocal?.id ?? name, name, title: name }, host);
  switch (route) {
    case 'keep':
      return pruned ?? { name, config: onServer?.config };
    case 'ship':
      return { name, config: onLocal?.config, transfer: { summary: `send ${name}`, run: ship } };
    case 'pull':
    case 'pull-or-ship': {
      const run = async () => {
        await pullOr(route === 'pull' ? undefined : ship, wanted, engine, host);
        // Docker pulls an image that has only one architecture, whichever that is.
        const pulled = await engine.imageContent(name);
        if (await isUnfit(pulled, wanted, engine)) throw wrongArchitecture(pulled, wanted, engine);
      };
      return { name, config: onServer?.config, transfer: { summary: `pull ${name}`, isPull: true, run } };
    }
    case 'absent':
      throw absent(name, engine, ['It is never pulled. Build or load it, or add a `build` section.']);
    case 'unconfirmed':
      throw absent(name, engine, [
        "Docker Hub did not confirm that this machine's copy is from there, so a pull might fetch someone else's image.",
        `Try again, or run \`docker pull ${name}\` on the server.`,
      ]);
    case 'wrong-architecture':
      throw wrongArchitecture(local, wanted, engine);
  }
}

async function isUnfit(
  found: ImageContent | undefined,
  wanted: NamedImage,
  engine: Engine,
): Promise<boolean> {
  // An incomplete image has an empty architecture.
  if (!found?.architecture || found.architecture === wanted.architecture) return false;
  return !(await canRun(engine, found.architecture));
}

function wrongArchitecture(
  found: ImageContent | undefined,
  { image, architecture }: NamedImage,
  engine: Engine,
): CliError {
  const problem = `the image "${image}" is built for ${found?.architecture}, but ${engine.host} needs ${architecture}`;
  return new CliError('IMAGE_UNFIT', problem, {
    advice: [
      `Add a \`build\` section, or build it with \`--platform linux/${architecture}\`.`,
      `If the server has emulation, set \`platform: linux/${found?.architecture}\` instead.`,
    ],
  });
}

async function prepareOwnImage(name: string, engine: Engine, host: ImageHost): Promise<PendingImage> {
  const config = (await engine.finishedImage(name))?.config;
  if (config) return { name, config };
  const run = async () => void (await requireImage(engine, name, host));
  return { name, config, transfer: { summary: `install ${name}`, run } };
}

async function pullOr(
  ship: (() => Promise<void>) | undefined,
  { image, platform }: NamedImage,
  engine: Engine,
  { progress }: ImageHost,
): Promise<void> {
  const problem = await tryPull(engine, image, progress, platform);
  if (problem === undefined && (await engine.isImageComplete(image))) return;
  if (ship) {
    if (problem !== undefined) progress.print(`  ${problem}\n`);
    return await ship();
  }
  if (problem !== undefined) {
    throw absent(image, engine, [
      problem,
      'Check the name, or run `docker login` if its registry is private.',
    ]);
  }
  progress.warn(
    `Docker skipped layers of ${image} (https://github.com/moby/moby/issues/49784), and now hides its command, ` +
      'ports and volumes. It can run only as a plain container. To fix this, upgrade Docker on the server.',
  );
}

function absent(image: string, engine: Engine, advice: readonly string[]): CliError {
  return new CliError('IMAGE_ABSENT', `the engine at ${engine.host} cannot get the image "${image}"`, {
    advice,
  });
}
