import { msg, suggest, type Text } from '../model/message.ts';

/** Keeps the text about a cluster readable when it has thousands of hosts. */

export const ROWS_MAX = 20;
export const FULL_LIST_HINT = msg`(${suggest('ps --json')} lists all)`;

/** Returns a line that counts the rows beyond `ROWS_MAX`, if there are any. */
export function omittedRows({ length }: readonly unknown[]): Text[] {
  return length > ROWS_MAX ? [msg`and ${length - ROWS_MAX} more ${FULL_LIST_HINT}`] : [];
}
