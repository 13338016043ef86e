/** Decides how an image that the file does not build reaches the cluster's engine. */

import type { ImageContent, ImageOrigin } from '@rollcall/deploy';
import type { PullPolicy } from '../file/app.ts';

export interface ImageFacts {
  readonly pull: PullPolicy;
  /** The architecture that the image must have. */
  readonly architecture: string;
  /** The image on the cluster's engine. */
  readonly present: ImageContent | undefined;
  /** The image on the engine that `docker` uses, which may be the cluster's. */
  readonly local: ImageContent | undefined;
  /** The origin of the local image. Unless that is a registry, a pull could fetch a stranger's image of that name. */
  readonly origin: ImageOrigin | undefined;
  /** Whether the name is that of a user of Docker Hub, rather than an official image or one of a chosen registry. */
  readonly mayBeStranger?: boolean;
}

export type ImageRoute =
  | 'keep'
  | 'ship'
  | 'pull'
  | 'pull-or-ship'
  | 'absent'
  | 'unconfirmed'
  | 'wrong-architecture';

export function chooseRoute({
  pull,
  architecture,
  present,
  local,
  origin,
  mayBeStranger,
}: ImageFacts): ImageRoute {
  const canShip = local?.architecture === architecture;
  const shipping = canShip ? 'ship' : 'wrong-architecture';
  // A copy for another architecture is no substitute for a pull, wherever it is from.
  const mayPull = pull !== 'never' && (origin !== 'unknown' || !(canShip || mayBeStranger));
  if (origin === 'local') return local?.digest === present?.digest ? 'keep' : shipping;
  if (present) return mayPull && pull === 'always' ? 'pull' : 'keep';
  if (!mayPull && !canShip && pull !== 'never') return 'unconfirmed';
  if (!mayPull) return local ? shipping : 'absent';
  return canShip ? 'pull-or-ship' : 'pull';
}
