/** Decides how an image that the file does not build reaches the cluster's engine. */
import type { ImageContent } from '../../engine/image-store.ts';

export type PullPolicy = 'missing' | 'always' | 'never';

export interface ImageFacts {
  readonly pull: PullPolicy;
  /** The architecture that the image must have. */
  readonly architecture: string;
  /** The image on the cluster's engine. */
  readonly present: ImageContent | undefined;
  /** The image on the engine that `docker` uses, which may be the cluster's. */
  readonly local: ImageContent | undefined;
  /** Whether the local image is in no registry. A pull would then fetch a stranger's image of that name. */
  readonly isUnpublished: boolean;
}

export type ImageRoute = 'keep' | 'ship' | 'pull' | 'pull-or-ship' | 'absent' | 'wrong-architecture';

export function chooseRoute({ pull, architecture, present, local, isUnpublished }: ImageFacts): ImageRoute {
  const canShip = local?.architecture === architecture;
  const shipping = canShip ? 'ship' : 'wrong-architecture';
  if (local && isUnpublished) return local.digest === present?.digest ? 'keep' : shipping;
  if (present) return pull === 'always' ? 'pull' : 'keep';
  if (pull === 'never') return local ? shipping : 'absent';
  return canShip ? 'pull-or-ship' : 'pull';
}
