import { KINDS, type RequestRecord } from '../load/record.ts';
import { isUnder, type Window } from './window.ts';

/** A lost or retried request, and the disturbances that overlapped with it. */
export interface Harmed {
  readonly record: RequestRecord;
  readonly during: readonly Window[];
  /** The disturbance that made the failure unavoidable. Without one, the failure violates a guarantee. */
  readonly excuse?: Window;
}

/**
 * Decides for each lost or retried request whether the failure was unavoidable.
 * @param balancers the number of balancers that clients use
 */
export function judge(
  harmed: readonly RequestRecord[],
  windows: readonly Window[],
  balancers: number,
): Harmed[] {
  return harmed.map((record) => {
    const during = windows.filter((window) => isUnder(window, record));
    const excuse = during.find((window) => excuses(window, record) || isLast(window, during, balancers));
    return { record, during, ...(excuse && { excuse }) };
  });
}

function excuses(window: Window, record: RequestRecord): boolean {
  switch (window.what) {
    // Requests in flight fail with the app. The balancer cannot retry a POST or a partially sent response,
    // but all other requests must succeed.
    case 'kill':
    case 'crash app':
      return isInFlight(window, record) && isBeyondRepeat(record);
    // The balancer drops its connections and accepts none until it restarts, so clients fail over to the
    // others.
    case 'crash haproxy':
      return record.to === window.url && isBeyondRepeat(record);
    default:
      return false;
  }
}

/** Whether the client already recovered with a retry, or must not retry this kind of request. */
function isBeyondRepeat({ outcome, kind }: RequestRecord): boolean {
  return outcome === 'right' || !KINDS[kind].repeatable;
}

/** Whether HAProxy crashed on every balancer, including this window's, so that none could serve the request. */
function isLast(window: Window, during: readonly Window[], balancers: number): boolean {
  const crashed = during.filter(({ what }) => what === 'crash haproxy');
  return crashed.includes(window) && new Set(crashed.map(({ node }) => node)).size === balancers;
}

function isInFlight({ from, struckBy }: Window, { sentAt, endedAt }: RequestRecord): boolean {
  return sentAt <= struckBy && endedAt >= from;
}
