/** What a server knows about an app apart from its releases. A rollback does not change it. */
import * as v from 'valibot';

const repository = v.object({
  /** The origin as `host/path`, without credentials. It is a directory for a local origin, or without one. */
  location: v.string(),
  /** The commits without parents; empty if only shallow clones were seen. */
  roots: v.array(v.string()),
});

const serviceData = v.array(
  v.object({
    service: v.string(),
    type: v.picklist(['volume', 'bind']),
    source: v.string(),
    path: v.string(),
    isWritable: v.boolean(),
  }),
);

const appRecord = v.object({
  isProtected: v.boolean(),
  /** The repository that the app belongs to. */
  repository: v.optional(repository),
  /** The env files of the last deploy, which may have changed nothing, and so have no release. */
  envFiles: v.optional(v.array(v.string())),
  /** What the last deploy did with the credentials of backups and notifications, by service and variable or path. */
  credentials: v.optional(v.record(v.string(), v.string())),
  /** The volumes that `rollcall down` has kept, until their services are deployed again. */
  left: v.optional(serviceData),
  /** The services of the release that have finished, or that a command has removed or scaled to zero. */
  idle: v.optional(v.array(v.string())),
  /** Set until a recovery has become a release: the volumes and host paths that it may have filled only in part. */
  recovering: v.optional(v.array(v.string())),
});

export type Repository = v.InferOutput<typeof repository>;
export type ServiceData = v.InferOutput<typeof serviceData>;
export type AppRecord = v.InferOutput<typeof appRecord>;

/** An app whose record is damaged counts as protected. */
export function parseAppRecord(text: string | undefined): AppRecord {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), appRecord), text);
  return parsed.success ? parsed.output : { isProtected: text !== undefined };
}
