/** What the program prints with `--json`: one line, with a result or an error. */

import * as v from 'valibot';
import { STATE_DIRECTORY } from './config.ts';
import { BACKUP_ERRORS, type BackupErrorCode } from './errors.ts';

export const REASONS = ['scheduled', 'manual', 'deploy', 'rehearsal'] as const;

/** A release waits for such a backup, so it leaves the upkeep of the repository to the others. */
export const isForRelease = (reason: string) => reason === 'deploy' || reason === 'rehearsal';

const snapshot = v.object({
  id: v.string(),
  /** ISO 8601, in UTC: when the backup started. */
  time: v.string(),
  service: v.string(),
  /** The kind of its source. */
  kind: v.string(),
  /** One of `REASONS`. */
  reason: v.string(),
  /** Before compression and deduplication. */
  bytes: v.number(),
  /** The source had no rows or no files. */
  isEmpty: v.boolean(),
  /** Shared by the snapshots of the same data, also after a move to another server. */
  lineage: v.string(),
  /** Identifies the state volume of the node that saved it. */
  origin: v.string(),
});

/** The snapshots of all of the app's services, newest first. */
const snapshots = v.array(snapshot);
const names = v.array(v.string());
const summary = v.object({ summary: v.string() });

const results = {
  verify: v.object({ isCreated: v.boolean(), snapshots }),
  list: v.object({ exists: v.boolean(), snapshots }),
  backup: v.object({
    snapshot,
    warnings: v.array(v.string()),
    /** An earlier restore test has failed, and this backup has not repeated it. */
    hasFailedTest: v.optional(v.boolean()),
  }),
  unlock: summary,
  adopt: summary,
  fetch: summary,
  /** `paths` are the files or directories that were staged, as the service sees them. */
  receive: v.object({ ...summary.entries, paths: names, warnings: names }),
  /** `bytes` is the length of its stdout. */
  export: v.object({ ...summary.entries, bytes: v.number(), warnings: names }),
  guard: summary,
  observe: v.object({
    /** How many there were at first. */
    tables: v.number(),
    droppedTables: names,
    droppedColumns: names,
    lostRows: v.array(v.object({ table: v.string(), before: v.number(), after: v.number() })),
    /** The longest; PostgreSQL only. */
    lock: v.optional(v.object({ table: v.string(), seconds: v.number(), blocksReads: v.boolean() })),
  }),
  /** `omitted` describes whatever is not as it was in the snapshot. */
  load: v.object({ ...summary.entries, omitted: v.optional(v.array(v.string())) }),
  compare: summary,
};

const failure = v.object({
  code: v.fallback(v.picklist(Object.keys(BACKUP_ERRORS) as BackupErrorCode[]), 'FAILED'),
  message: v.string(),
});

/** Precedes the host name of a lock's holder, on stderr. */
export const LOCK_NOTICE = 'Waiting for the repository, which is locked by ';

/** `guard` and `observe` print this line on stderr when they have begun. */
export const READY_NOTICE = 'Ready until stdin closes.';

/** What a service's backups remember on its server. */
export const RECORD_FILE = `${STATE_DIRECTORY}/record.json`;

const record = v.object({
  /** How long the last snapshot took to save. */
  saveSeconds: v.optional(v.number()),
  /** The last restore test that passed. `at` is in ms since the epoch, and `count` includes all before it. */
  passed: v.optional(v.object({ at: v.number(), count: v.number(), summary: v.string() })),
  /** Lasts until a restore test passes. */
  failure: v.optional(failure),
});

export type BackupRecord = v.InferOutput<typeof record>;

/** A missing or damaged record is empty, which makes a restore test due. */
export function parseRecord(text: string | undefined): BackupRecord {
  return v.parse(v.fallback(v.pipe(v.string(), v.parseJson(), record), {}), text);
}

export type Reason = (typeof REASONS)[number];
export type Snapshot = v.InferOutput<typeof snapshot>;
export type Subcommand = keyof typeof results;
export type Result<S extends Subcommand> = v.InferOutput<(typeof results)[S]>;
export type Outcome<S extends Subcommand> = { result: Result<S> } | { error: v.InferOutput<typeof failure> };

/** Finds the outcome in the program's output, which may include its stderr; undefined if it died without one. */
export function parseOutcome<S extends Subcommand>(subcommand: S, output: string): Outcome<S> | undefined {
  const outcome = v.union([v.object({ result: results[subcommand] }), v.object({ error: failure })]);
  const line = output.split('\n').findLast((each) => /^\{"(result|error)":/.test(each));
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), outcome), line);
  return parsed.success ? (parsed.output as Outcome<S>) : undefined;
}
