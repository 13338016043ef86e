import type { RequestRecord } from '../load/record.ts';
import type { Disturbance } from '../schedule.ts';

/** The time window of a disturbance. All times are in ms since the epoch. */
export interface Window {
  readonly what: Disturbance;
  readonly node: string;
  /** For a balancer, the URL that the load generator uses. */
  readonly url?: string;
  readonly from: number;
  /** When the action itself was complete. Requests sent later cannot have been interrupted by it. */
  readonly struckBy: number;
  /** When its effects were over, meaning that the node was in rotation or had exited. */
  readonly until: number;
  /** For a join, when the app became ready. */
  readonly readyAt?: number;
}

/** A span of time, in ms since the epoch. */
type Span = Pick<Window, 'from' | 'until'>;

export function overlaps(one: Span, other: Span): boolean {
  return one.from <= other.until && other.from <= one.until;
}

/** Whether a request was in flight at any time during the window. */
export function isUnder(window: Window, { sentAt, endedAt }: RequestRecord): boolean {
  return overlaps(window, { from: sentAt, until: endedAt });
}
