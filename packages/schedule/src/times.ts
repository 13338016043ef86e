import { Cron } from 'croner';

/** The schedule of a task that runs only on request. */
export const MANUAL = 'manual';

const NICKNAME = /^@(hourly|daily|midnight|weekly|monthly|yearly|annually)$/;

export interface Times {
  /** A result of `parseCron`. */
  readonly cron: string;
  /** A result of `parseTimezone`. */
  readonly timezone: string;
}

/** Returns a cron expression or `manual` in its normal form; undefined if there is a `cronProblem`. */
export function parseCron(text: string): string | undefined {
  return cronProblem(text) === undefined ? normalized(text) : undefined;
}

/** Explains why a text is not a schedule; undefined if it is one. */
export function cronProblem(text: string): string | undefined {
  const cron = normalized(text);
  if (cron === MANUAL) return undefined;
  if (NICKNAME.test(`@${cron}`)) return `write "@${cron}", with the quotes`;
  // Croner also accepts a date, or a field for the year. Such a schedule would silently run out.
  if (!NICKNAME.test(cron) && !/^[^ :@]+( [^ :@]+){4,5}$/.test(cron))
    return 'it needs five fields (minute, hour, day, month, weekday), as in "0 6 * * 1", or six with leading seconds';
  try {
    return new Cron(cron, { utcOffset: 0 }).nextRun() ? undefined : 'no date matches it';
  } catch (error) {
    const reason = (error as Error).message.replace(/^Cron\w+: |\.$/g, '');
    return reason.charAt(0).toLowerCase() + reason.slice(1);
  }
}

function normalized(text: string): string {
  return text.trim().toLowerCase().replace(/\s+/g, ' ');
}

/** Accepts UTC and IANA names with a region. Abbreviations are ambiguous: ICU takes BST for Bangladesh. */
export function parseTimezone(text: string): string | undefined {
  const timeZone = text.trim();
  if (timeZone.toUpperCase() === 'UTC') return 'UTC';
  if (!timeZone.includes('/')) return undefined;
  try {
    new Intl.DateTimeFormat('en', { timeZone });
    return timeZone;
  } catch {
    return undefined;
  }
}

/** Returns the first scheduled time after another, both in ms since the epoch; undefined for `manual`. */
export function nextTime({ cron, timezone }: Times, after: number): number | undefined {
  return cron === MANUAL ? undefined : new Cron(cron, { timezone }).nextRun(new Date(after))?.getTime();
}
