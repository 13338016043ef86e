/** Counts the rows in an SQL dump. Both dumps of a comparison are counted alike, so text that resembles a row is harmless. */

import type { Chunks } from '../program.ts';
import type { Measure } from './database.ts';

/** A line of any length may be a row, and its start says what it is. */
const START_LENGTH = 1024;

export async function postgresRows(dump: Chunks): Promise<Measure> {
  let isInRows = false;
  return await countRows(dump, (start) => {
    if (isInRows) isInRows = start !== '\\.';
    else {
      isInRows = /^COPY .*( FROM stdin;$|.{900})/.test(start);
      return 0;
    }
    return Number(isInRows);
  });
}

/** MariaDB writes a line for each row, and MySQL one for many. A MEMORY table is empty after a restart. */
export async function mysqlRows(dump: Chunks): Promise<Measure> {
  let isKept = true;
  const rowsOf = (start: string, separators: number) => {
    if (start.startsWith(') ENGINE=')) isKept = !start.startsWith(') ENGINE=MEMORY');
    return isKept && /^(INSERT INTO .* VALUES ?)?\(|^INSERT INTO .{1000}/.test(start) ? separators + 1 : 0;
  };
  return await countRows(dump, rowsOf);
}

/** @param rowsOf gets the start of each line, and how often the whole line has `),(` */
async function countRows(
  dump: Chunks,
  rowsOf: (start: string, separators: number) => number,
): Promise<Measure> {
  let [row, start, end, separators] = [0, '', '', 0];
  for await (const chunk of dump) {
    for (const [index, part] of Buffer.from(chunk).toString('latin1').split('\n').entries()) {
      if (index > 0) {
        row += rowsOf(start, separators);
        [start, end, separators] = ['', '', 0];
      }
      start += part.slice(0, START_LENGTH - start.length);
      const text = end + part;
      for (let at = text.indexOf('),('); at >= 0; at = text.indexOf('),(', at + 3)) separators++;
      end = text.slice(-2);
    }
  }
  return { row };
}
