/** Counts the requests that Rollcall and each peer lose while nodes change. */
import type { Findings } from '../result.ts';
import { CHANGES, type Change, type ChangeLog, type ChangeOptions } from './changes.ts';

/** A paused node responds after the pause, when a real client would have given up. */
const TIMEOUT_MS = 2_000;

/** @param logs keyed by contender name */
export function lossTable(
  logs: ReadonlyMap<string, ChangeLog>,
  { nodes, rounds, rate, pauseSeconds }: ChangeOptions,
  startSeconds: number,
): Findings['tables'][number] {
  return {
    title: 'Requests lost per kind of change',
    columns: ['', ...CHANGES, 'of'],
    rows: [...logs].map(([name, log]) => {
      const causes = causesOfLosses(log);
      return [
        name,
        ...CHANGES.map((kind) => causes.filter((cause) => cause === kind).length),
        log.records.length,
      ];
    }),
    note:
      `${rate} POSTs per second to ${nodes} nodes of an app that starts in ${startSeconds} s and closes its server on SIGTERM. ` +
      `${2 * rounds} more join, ${rounds} are stopped and ${rounds} killed. The deploy stops the old nodes once the new ones ` +
      `serve. While one node is paused for ${pauseSeconds} s, a response after ${TIMEOUT_MS / 1_000} s counts as lost. ` +
      'The peers retry failed connections.',
  };
}

/** Returns the kind of change for each lost request. */
function causesOfLosses({ changes, records }: ChangeLog): Change['kind'][] {
  return records.flatMap(({ sentAt, endedAt, outcome }) => {
    // A change also hits the requests in flight, but not one that was already overdue.
    const failedAt = Math.min(endedAt, sentAt + TIMEOUT_MS);
    const kind = changes.findLast(({ from }) => from <= failedAt)?.kind;
    const isLost = outcome === 'lost' || (kind === 'pause' && endedAt - sentAt > TIMEOUT_MS);
    return kind && isLost ? [kind] : [];
  });
}
