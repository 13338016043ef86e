/** Tells the plain containers that run the app's own code, such as Celery beat, from databases. */

import { isDump } from '../../model/built-in.ts';
import type { FoundContainer, Spec } from '../../model/container.ts';
import { DATA_STORE, DATABASE_TARGET } from '../../model/data-stores.ts';
import { volumeSource } from '../../model/mounts.ts';
import { hasSchedule } from '../../model/schedule.ts';
import type { Release, ReleasedService } from '../../state/releases/release.ts';

/** A service of a release, a container, or a change in a plan. */
export interface ImageUser {
  readonly role: FoundContainer['role'];
  readonly spec?: Spec | undefined;
  /** The release name of its image. */
  readonly image?: string;
}

const imagesOf = ({ spec, image }: ImageUser) => [spec?.image, image].filter((name) => name !== undefined);

export class AppContainers {
  readonly #release: Release;
  readonly #nodes: readonly ImageUser[];
  readonly #dumped: readonly string[];

  /**
   * @param release the target of a rollback
   * @param others what runs now, and what a failed deploy was about to run
   */
  constructor(release: Release, others: readonly ImageUser[]) {
    this.#release = release;
    // A job often has a database's image, for its client.
    this.#nodes = [...release.services, ...others].filter(
      ({ role, spec }) => role === 'backend' && spec && !spec.isBuiltIn && !spec.isJob && !hasSchedule(spec),
    );
    this.#dumped = others.flatMap(({ spec: { backup } = {} }) =>
      backup && isDump(backup.kind) ? backup.service : [],
    );
  }

  #hasAppImage(service: ImageUser): boolean {
    return this.#nodes.flatMap(imagesOf).some((name) => imagesOf(service).includes(name));
  }

  /** Whether a plain container goes back with the nodes, although it has data. */
  followsNodes(container: FoundContainer): boolean {
    const released = this.#release.services.filter(
      ({ service, role }) => service === container.service && role === 'plain',
    );
    return (
      [container, ...released].some((each) => this.#hasAppImage(each)) && !this.#mayBeDatabase(container)
    );
  }

  /** Whether a container, such as a proxy, merely shares a volume with the app's code, and is not that service renamed. */
  onlyShares(container: FoundContainer, released: ReleasedService): boolean {
    if (container.service === released.service || !this.#hasAppImage(released)) return false;
    return (
      this.#release.services.some(({ service }) => service === container.service) ||
      !this.#mayBeDatabase(container)
    );
  }

  /** The last sign needs no list: other services depend on it, and it has data that no node mounts. */
  #mayBeDatabase({ service = '', spec, mounts }: FoundContainer): boolean {
    const written = mounts.filter(({ isWritable }) => isWritable);
    const shared = this.#nodes.flatMap((node) => Object.values(node.spec?.volumes ?? {}).map(volumeSource));
    const isDependency = this.#release.services.some(({ dependsOn = [] }) =>
      dependsOn.some((each) => each.service === service),
    );
    return (
      this.#dumped.includes(service) ||
      DATA_STORE.test(spec?.image ?? '') ||
      written.some(
        ({ path, source }) => DATABASE_TARGET.test(path) || (isDependency && !shared.includes(source)),
      )
    );
  }
}
