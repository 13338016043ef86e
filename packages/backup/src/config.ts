/** What a backup node is given: one JSON document, and mounts at fixed paths. */
import * as v from 'valibot';

export const CONFIG_FILE = '/run/secrets/rollcall-backup';
/** A volume for the lineage and restic's cache. It must last as long as the service's data. */
export const STATE_DIRECTORY = '/rollcall/state';
/** A mount that the service has at `/data` is at `/rollcall/files/data`. */
export const FILES_DIRECTORY = '/rollcall/files';
/** The mount of a repository that is a directory on the server. */
export const REPOSITORY_DIRECTORY = '/rollcall/repository';

/** The volumes of a rehearsal are mounted below this. */
export const REHEARSAL_DIRECTORY = '/.rollcall-rehearsal';

/** A connection to this port of a rehearsal's guard stays open for as long as the guard runs. */
export const GUARD_PORT = 9;

const text = v.pipe(v.string(), v.nonEmpty());
/** restic splits tags at commas. */
const name = v.pipe(v.string(), v.regex(/^[\w.-]+$/));
const count = v.exactOptional(v.pipe(v.number(), v.integer(), v.minValue(0)));
/** A string runs in a shell. */
const command = v.union([text, v.pipe(v.array(v.string()), v.nonEmpty())]);

const repositorySchema = v.object({
  /** As restic takes it. An absolute path is mounted at `REPOSITORY_DIRECTORY`. */
  location: text,
  password: text,
  environment: v.exactOptional(v.record(v.string(), v.string())),
  /** These three are contents, not paths. */
  sshKey: v.exactOptional(text),
  knownHosts: v.exactOptional(text),
  ca: v.exactOptional(text),
});

const sourceSchema = v.variant('kind', [
  v.object({ kind: v.picklist(['postgres', 'mysql']), host: text, port: v.exactOptional(v.number()) }),
  v.object({ kind: v.picklist(['volumes', 'sqlite']) }),
  v.object({ kind: v.literal('custom'), dump: command, restore: command }),
]);

/** Whether a source of this kind is saved as a dump, rather than as files. */
export function isDump(kind: string): boolean {
  return kind === 'postgres' || kind === 'mysql' || kind === 'custom';
}

/** The days between two restore tests. */
export const TEST_INTERVALS = { daily: 1, weekly: 7, monthly: 30, never: Number.POSITIVE_INFINITY };

export const configSchema = v.object({
  app: name,
  service: name,
  repository: repositorySchema,
  /** Without a count above zero, every snapshot is kept. */
  keep: v.object({ last: count, hourly: count, daily: count, weekly: count, monthly: count, yearly: count }),
  source: sourceSchema,
  /** Default: weekly. */
  restoreTest: v.exactOptional(v.picklist(['daily', 'weekly', 'monthly', 'never'])),
});

/** For the subcommands that open no repository. */
export const dataConfigSchema = v.pick(configSchema, ['service', 'source']);

export type DataConfig = v.InferOutput<typeof dataConfigSchema>;
export type BackupConfig = v.InferOutput<typeof configSchema>;
export type RepositoryConfig = BackupConfig['repository'];
export type Source = BackupConfig['source'];
export type Keep = BackupConfig['keep'];
