/** Measures a dump whose format only the user's commands know. */

import { createWriteStream } from 'node:fs';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { hasCode } from '../errors.ts';
import { isInstalled, lines, type ProgramOptions, prefixed } from '../program.ts';
import { gunzipped, peek } from '../transfer/file-format.ts';
import type { Measure } from './database.ts';

/** The format changes with most releases, so it is left to the program that comes with the server. */
const RDB_CHECKERS = ['redis-check-rdb', 'valkey-check-rdb'];

/**
 * Counts the bytes without gzip. An RDB file also has its keys counted, because one whose keys have all expired
 * rightly restores to an empty server.
 *
 * @param directory takes a temporary copy of an RDB file
 */
export async function measureCustom(
  dump: AsyncIterable<Buffer>,
  directory: string,
  options: ProgramOptions,
): Promise<Measure> {
  const { head, rest } = await peek(dump);
  const [start, content] = [head.toString('latin1', 0, 9), prefixed(head, rest)];
  if (start.startsWith('\x1f\x8b')) return await measureCustom(gunzipped(content), directory, options);
  const checker = /^(REDIS|VALKEY)\d+$/.test(start) && RDB_CHECKERS.find(isInstalled);
  if (checker) return await measureRdb(content, checker, directory, options);
  let byte = 0;
  for await (const chunk of content) byte += chunk.length;
  return { byte };
}

async function measureRdb(
  dump: AsyncIterable<Buffer>,
  checker: string,
  directory: string,
  options: ProgramOptions,
): Promise<Measure> {
  const temporary = await mkdtemp(join(directory, 'rdb-'));
  const file = join(temporary, 'dump.rdb');
  try {
    await pipeline(dump, createWriteStream(file));
    const report = await lines([checker, file], options).catch((error: unknown) =>
      hasCode(error, options.failure) ? [] : Promise.reject(error),
    );
    return { byte: (await stat(file)).size, ...keysInReport(report) };
  } finally {
    await rm(temporary, { recursive: true });
  }
}

/** A hash with expiring fields does not count, because the report does not say whether any of them is left. */
export function keysInReport(report: readonly string[]): Measure {
  const [all, expired = 0, hashes = 0] = ['keys read', 'already expired', 'subexpires'].map((name) => {
    const line = report.findLast((each) => new RegExp(`^\\[info\\] \\d+ ${name}$`).test(each));
    return line === undefined ? undefined : Number(line.split(' ')[1]);
  });
  return all === undefined ? {} : { key: Math.max(all - expired - hashes, 0) };
}
