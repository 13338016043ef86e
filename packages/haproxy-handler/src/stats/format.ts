/** The files of an app's history. See docs/internals/stats.md. */

import * as v from 'valibot';

export const STATS_DIRECTORY = '/var/lib/rollcall-stats';
/** The CLI describes the app there. */
export const APP_FILE = `${STATS_DIRECTORY}/app.json`;
export const HISTORY_PATH = '/rollcall/history';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DETAIL_MS = 48 * HOUR_MS;
export const RETENTION_MS = 30 * 24 * HOUR_MS;

const amount = v.pipe(v.number(), v.minValue(0), v.maxValue(8e15));
const listOf = <Entries extends v.ObjectEntries>(entries: Entries) =>
  v.optional(v.array(v.object(entries)), []);

/** What one writer has seen in one period. Counts add up, and `weight` is the number of readings in an average. */
export const sampleSchema = v.object({
  at: amount,
  /** `durations` has pairs of milliseconds and a number of requests. */
  services: listOf({ service: v.string(), errors: amount, durations: v.array(v.tuple([amount, amount])) }),
  /** `totalMs` is that of the slow requests. */
  paths: listOf({
    service: v.string(),
    path: v.string(),
    errors: amount,
    slow: amount,
    totalMs: amount,
    maxMs: amount,
  }),
  /** In percent of a core, and in MiB. */
  nodes: listOf({ node: v.string(), service: v.string(), weight: amount, cpu: amount, memory: amount }),
  /** In percent of the whole. The name is empty for the host that has the file. */
  hosts: listOf({ host: v.string(), weight: amount, cpu: amount, memory: amount, disk: amount }),
  events: listOf({ at: amount, kind: v.string(), text: v.string(), release: v.optional(amount) }),
});

export type Sample = v.InferOutput<typeof sampleSchema>;
export type PathTotal = Sample['paths'][number];
export type AppEvent = Sample['events'][number];

export interface AppDescription {
  readonly name: string;
  readonly release: number | undefined;
  readonly services: readonly { readonly service: string; readonly kind: string; readonly count: number }[];
}

/** @param part tells apart the files of one hour */
export function fileName(at: number, part: string): string {
  return `${new Date(at).toISOString().slice(0, 13)}.${part}.jsonl`;
}

/** NaN for any other file. */
export function hourOf(name: string): number {
  const [hour] = /^[\d-]{10}T\d\d(?=\.)/.exec(name) ?? [];
  return hour ? Date.parse(`${hour}:00Z`) : Number.NaN;
}

export const floorTo = (at: number, stepMs: number) => at - (at % stepMs);
