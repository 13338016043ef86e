import { type OutOfMemory, outOfMemorySchema, outOfMemoryText } from '@rollcall/handler';
import * as v from 'valibot';
import type { ReadStatus } from './node-status.ts';

const withKills = v.object({ outOfMemory: outOfMemorySchema });

/** The out-of-memory kills in a node's container; undefined if there were none, or its release does not report them. */
export function outOfMemoryKills(status: ReadStatus | undefined): OutOfMemory | undefined {
  const parsed = v.safeParse(withKills, status);
  return parsed.success ? parsed.output.outOfMemory : undefined;
}

/**
 * Describes the kills for a node whose own problem does not name them, such as one that has recovered.
 *
 * @param since ignores kills before this time, in ms since the epoch
 */
export function outOfMemoryNotes(status: ReadStatus | undefined, since = 0): string[] {
  const kills = outOfMemoryKills(status);
  if (!kills || Date.parse(kills.lastAt) < since) return [];
  return status?.problem?.includes('out of memory') ? [] : [outOfMemoryText(kills)];
}
