/** What the program prints with `--json`: one line, with a result or an error. */
import * as v from 'valibot';
import { BACKUP_ERRORS, type BackupErrorCode } from './errors.ts';

export const REASONS = ['scheduled', 'manual', 'deploy'] as const;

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
const summary = v.object({ summary: v.string() });

const results = {
  verify: v.object({ isCreated: v.boolean(), snapshots }),
  list: v.object({ exists: v.boolean(), snapshots }),
  backup: v.object({ snapshot, warnings: v.array(v.string()) }),
  adopt: summary,
  fetch: summary,
  load: summary,
};

const failure = v.object({
  code: v.fallback(v.picklist(Object.keys(BACKUP_ERRORS) as BackupErrorCode[]), 'FAILED'),
  message: v.string(),
});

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
