/** A release, as the history stores it. */

import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import type { FoundContainer, Spec } from '../../model/container.ts';
import { withoutRuntime } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { specSchema } from '../../model/labels.ts';
import { withoutLinks } from '../../model/service-names.ts';
import { containersOf, type Dependency, isSameService, type ServiceKey, serviceKeys } from '../workload.ts';

export interface ReleasedService extends ServiceKey {
  readonly count: number;
  /** Its `release` is the number of the release that last changed the service. */
  readonly spec: Spec;
  /** The `releaseName` of its image, which stays valid when `spec.image` moves; undefined if the image was gone. */
  readonly image?: string;
  /** Rollcall 0.1 did not record these. */
  readonly dependsOn?: readonly Dependency[];
}

export interface ReleasedFile {
  /** Relative to the root of the repository; outside one, to the first file's directory. */
  readonly path: string;
  /** The SHA-256 of its text, if the checkout did not track it. */
  readonly untracked?: string;
}

/** Where a release came from. Rollcall 0.1 recorded only `commit`. */
export interface Provenance {
  readonly author?: string;
  /** The abbreviated Git commit, followed by `+` if there were uncommitted changes. */
  readonly commit?: string;
  /** The full ID of that commit, and its time in seconds since the epoch. */
  readonly head?: { readonly id: string; readonly time: number };
  /** The Compose files. */
  readonly files?: readonly ReleasedFile[];
}

/** The services of a cluster after a deploy. */
export interface Release extends Provenance {
  readonly number: number;
  /** ISO 8601. */
  readonly createdAt: string;
  /** The release that it replaced. */
  readonly previous?: number;
  /** What changed from that one. It never includes the value of a variable, a setting or a secret. */
  readonly changes: readonly string[];
  readonly services: readonly ReleasedService[];
  /** The services that had backups when it was deployed. */
  readonly backedUp?: readonly string[];
  /** Maps the version IDs of secrets to their contents in base64. */
  readonly secrets: Readonly<Record<string, string>>;
}

export const releaseFile: v.GenericSchema<string, Release> = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    number: v.number(),
    createdAt: v.string(),
    commit: v.exactOptional(v.string()),
    author: v.exactOptional(v.string()),
    head: v.exactOptional(v.object({ id: v.string(), time: v.number() })),
    files: v.exactOptional(v.array(v.object({ path: v.string(), untracked: v.exactOptional(v.string()) }))),
    previous: v.exactOptional(v.number()),
    changes: v.array(v.string()),
    services: v.array(
      v.object({
        service: v.string(),
        role: v.picklist(['backend', 'plain']),
        count: v.number(),
        spec: specSchema,
        dependsOn: v.exactOptional(
          v.array(
            v.object({
              service: v.string(),
              mustBeHealthy: v.boolean(),
              restarts: v.exactOptional(v.literal(true)),
            }),
          ),
        ),
        image: v.exactOptional(v.string()),
      }),
    ),
    backedUp: v.exactOptional(v.array(v.string())),
    secrets: v.record(v.string(), v.string()),
  }),
);

/** Jobs have done their work, so they are not part of a release. Nor are built-in services. */
export function releasedContainers(containers: readonly FoundContainer[]): FoundContainer[] {
  return containers.filter(({ spec }) => spec !== undefined && !spec.isJob && !spec.isBuiltIn);
}

/** Whether a container is as a release recorded it. A rollback may have given it the image's release name. */
export function isAsReleased({ spec }: FoundContainer, released: ReleasedService): boolean {
  if (!spec || (spec.image !== released.spec.image && spec.image !== released.image)) return false;
  const { image, release } = released.spec;
  return isDeepStrictEqual(
    { release, ...withoutLinks(withoutRuntime(spec)), image },
    withoutLinks(released.spec),
  );
}

/**
 * Whether the containers run exactly a release, regardless of their number.
 *
 * @param role compares only the services of this role
 */
export function runsRelease(
  containers: readonly FoundContainer[],
  { services }: Release,
  role?: ServiceKey['role'],
): boolean {
  const hasRole = (each: ServiceKey) => role === undefined || each.role === role;
  const released = services.filter(hasRole);
  const running = serviceKeys(releasedContainers(containers)).filter(hasRole);
  return (
    running.length === released.length &&
    released.every((service) => {
      const own = containersOf(service, containers);
      return own.length > 0 && own.every((each) => isAsReleased(each, service));
    })
  );
}

/** Describes each service that differs between two releases. */
export function releaseChanges(
  before: readonly ReleasedService[],
  after: readonly ReleasedService[],
): string[] {
  const changed = after.flatMap((service) => {
    const old = before.find((each) => isSameService(each, service));
    if (!old) return [`${service.service}: created`];
    const reasons = differences(
      { spec: old.spec, imageId: old.image ?? '' },
      { spec: service.spec, imageId: service.image ?? '' },
    );
    return reasons.length > 0 ? [`${service.service}: ${reasons.join(', ')}`] : [];
  });
  const removed = before.filter((old) => !after.some((each) => isSameService(each, old)));
  return [...changed, ...removed.map(({ service }) => `${service}: removed`)];
}
